package io.leasefs.simulator.workload;

import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;

/** The parts of a mount's client, and the lookups and name cache of its kernel. */
final class DelegatingClient {
  static final int FILE_MODE = 0644;
  private static final long KERNEL_DELAY_NANOS = 150_000_000L;

  final ClientStack stack;
  final DelegationWorkload.Mode mode;
  final NamespaceClient namespace;
  private final OpenFileTable files;
  private final Optional<DelegationClient> delegations;
  private final Map<FilePath, Long> loanEndByRoot = new HashMap<>();
  private int drops;

  DelegatingClient(
      ClientStack stack, DelegationWorkload.Mode mode, Consumer<LeaseFsException> onLoss) {
    this.stack = stack;
    this.mode = mode;
    FileContext context = stack.newFileContext(stack.newSmallFileClient());
    this.files = stack.newOpenFileTable(context);
    this.namespace = new NamespaceClient(context, stack.session, files);
    var settings =
        new DelegationClient.Settings(
            toString(), Optional.empty(), mode == DelegationWorkload.Mode.WRITE_BACK);
    this.delegations =
        mode == DelegationWorkload.Mode.PLAIN
            ? Optional.empty()
            : Optional.of(new DelegationClient(settings, context, files));
    delegations.ifPresent(client -> {
      namespace.use(client);
      client.whenDropped(_ -> drops++);
      client.whenLost((cause, changes) -> {
        stack.loop.note(this + " loses " + changes + " changes: " + cause);
        onLoss.accept(cause);
      });
    });
  }

  boolean isAlive() {
    return stack.process.isAlive();
  }

  /** The directories in which it would now answer without the master. */
  List<FilePath> delegated() {
    return delegations.filter(_ -> isAlive()).map(DelegationClient::directories).orElse(List.of());
  }

  /** How many delegations it has stopped using. */
  int drops() {
    return drops;
  }

  /** Until when a kernel could use a name in the delegation that contains this path. */
  long loanEnd(FilePath path) {
    return delegated().stream()
        .filter(path::isWithin)
        .mapToLong(root -> loanEndByRoot.getOrDefault(root, Long.MIN_VALUE))
        .max()
        .orElse(Long.MIN_VALUE);
  }

  /** Borrows the name for a kernel that is slow to take the reply. */
  private FileStatus borrowName(FileStatus entry) {
    long loan = delegations.map(client -> client.lendName(entry, false)).orElse(0L);
    long end = stack.loop.now() + KERNEL_DELAY_NANOS + loan;
    delegated().stream()
        .filter(root -> loan > 0 && entry.path().isWithin(root))
        .forEach(root -> loanEndByRoot.put(root, end));
    return entry;
  }

  CompletableFuture<Optional<FileStatus>> entry(FileStatus directory, String name) {
    return delegations
        .map(client -> client.entry(directory, name))
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
        .thenCompose(known ->
            known.isPresent()
                ? CompletableFuture.completedFuture(known.get().map(this::borrowName))
                : find(FilePath.ofId(directory.id()).child(name)));
  }

  private CompletableFuture<Optional<FileStatus>> find(FilePath path) {
    return Futures.tolerate(
        stack.router.ask("stat", master -> master.stat(path)), ErrorCode.NOT_FOUND);
  }

  CompletableFuture<Descriptor> createFile(FileStatus directory, String name) {
    return namespace
        .createFile(directory, name, NewEntry.openFile(FILE_MODE, durability()))
        .thenApply(file -> {
          borrowName(file.status());
          return file.descriptor();
        });
  }

  /** A mount chooses nothing, but the power cuts of some runs need synced files. */
  private Durability durability() {
    return stack.swarm.durability() == Durability.SYNCED ? Durability.SYNCED : Durability.ON_CLOSE;
  }

  CompletableFuture<Descriptor> openForWrite(FileStatus file) {
    return ifDelegating(client -> client.willWrite(file))
        .thenApply(_ -> files.open(file, FilePath.ofId(file.id())));
  }

  CompletableFuture<ByteBuffer> read(FileStatus file) {
    Descriptor reader = files.open(file, FilePath.ofId(file.id()));
    return ClientStack.andFinally(read(reader), _ -> reader.release());
  }

  CompletableFuture<ByteBuffer> read(Descriptor reader) {
    FileId file = reader.file().id();
    OptionalLong length = reader.file().readInMemory(0, ByteBuffer.allocate(0));
    if (length.isPresent()) {
      ByteBuffer content = ByteBuffer.allocate((int) length.getAsLong());
      if (reader.file().readInMemory(0, content).equals(length)) {
        return CompletableFuture.completedFuture(content.flip());
      }
    }
    return reader.file().beforeRead().thenCompose(_ -> stack.readAll(file, FilePath.ofId(file)));
  }

  CompletableFuture<FileStatus> rename(
      FileStatus from, String name, FileStatus to, String newName) {
    return entry(to, newName)
        .thenCompose(replaced -> namespace.rename(from, name, to, newName, true, replaced));
  }

  CompletableFuture<?> sync(FileStatus directory) {
    return ifDelegating(client -> client.syncDirectory(directory.id(), directory.path()));
  }

  CompletableFuture<Optional<LockRange>> setLock(
      RangeSession locks, FileStatus file, LockRange range) {
    String name = Delegating.lockName("fcntl", file.id());
    return delegations
        .map(client -> client.setLock(locks, file.id(), file.path(), name, range))
        .orElseGet(() -> locks.set(name, range));
  }

  CompletableFuture<?> confirmLocks(RangeSession locks) {
    return ifDelegating(client -> client.whenLocksAreCertain(locks));
  }

  /** Unmounts. Its session then expires, which closes whatever a failed call has left open. */
  CompletableFuture<?> close() {
    return ClientStack.andFinally(files.shutDown(), _ -> ifDelegating(DelegationClient::close))
        .whenComplete((_, _) -> stack.session.stop());
  }

  private CompletableFuture<?> ifDelegating(Function<DelegationClient, CompletableFuture<?>> call) {
    return delegations.isPresent()
        ? call.apply(delegations.get())
        : CompletableFuture.completedFuture(true);
  }

  @Override
  public String toString() {
    return mode + " client on " + stack.process.host();
  }
}
