package io.leasefs.simulator.workload;

import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.client.delegation.NewEntry;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.file.Descriptor;
import io.leasefs.client.file.FileContext;
import io.leasefs.client.file.OpenFileTable;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.client.small.SmallFileClient;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.common.model.Xattrs;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Makes the calls of a mount: under a delegation if it can, and else as ordinary requests. */
final class DelegatingClient {
  static final int FILE_MODE = 0644;
  private static final long KERNEL_DELAY_NANOS = 150_000_000L;

  final ClientStack stack;
  final DelegationWorkload.Mode mode;
  private final SmallFileClient smallFiles;
  private final OpenFileTable files;
  private final Optional<DelegationClient> delegations;
  private final Map<FilePath, Long> loanEndByRoot = new HashMap<>();
  private int drops;

  DelegatingClient(
      ClientStack stack, DelegationWorkload.Mode mode, Consumer<LeaseFsException> onLoss) {
    this.stack = stack;
    this.mode = mode;
    this.smallFiles = stack.newSmallFileClient();
    FileContext context = stack.newFileContext(smallFiles);
    this.files = stack.newOpenFileTable(context);
    var settings =
        new DelegationClient.Settings(
            toString(), Optional.empty(), mode == DelegationWorkload.Mode.WRITE_BACK);
    this.delegations =
        mode == DelegationWorkload.Mode.PLAIN
            ? Optional.empty()
            : Optional.of(new DelegationClient(settings, context, files));
    delegations.ifPresent(
        client -> {
          client.whenDropped(_ -> drops++);
          client.whenLost(
              (cause, changes) -> {
                stack.process.host().loop().note(this + " loses " + changes + " changes: " + cause);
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
    long end = stack.process.host().loop().now() + KERNEL_DELAY_NANOS + loan;
    delegated().stream()
        .filter(root -> loan > 0 && entry.path().isWithin(root))
        .forEach(root -> loanEndByRoot.put(root, end));
    return entry;
  }

  CompletableFuture<Optional<FileStatus>> entry(FileStatus directory, String name) {
    return attempt(
        client ->
            client
                .entry(directory, name)
                .thenApply(
                    known -> {
                      known.ifPresent(found -> found.ifPresent(this::borrowName));
                      return known;
                    }),
        () ->
            stack
                .router
                .ask("stat", master -> master.stat(address(directory, name)))
                .thenApply(Optional::of)
                .exceptionallyCompose(
                    failure ->
                        Futures.failureOf(failure).code() == ErrorCode.NOT_FOUND
                            ? CompletableFuture.completedFuture(Optional.empty())
                            : CompletableFuture.failedFuture(failure)));
  }

  /** Creates a directory or a symbolic link. */
  CompletableFuture<FileStatus> create(
      FileStatus directory, String name, PathChange creation, int mode) {
    var entry = new NewEntry(Optional.of(creation), mode, "", "", Xattrs.NONE, false);
    return attempt(
        client -> client.create(directory, name, entry),
        () -> atMaster(address(directory, name), creation));
  }

  CompletableFuture<Descriptor> createFile(FileStatus directory, String name) {
    var entry =
        new NewEntry(
            Optional.empty(), FILE_MODE, "", "", Xattrs.NONE, true, stack.swarm.durability());
    return attempt(
        client ->
            client
                .create(directory, name, entry)
                .thenApply(s -> s.map(this::borrowName).map(files::adoptDelegated)),
        () ->
            smallFiles
                .create(stack.smallFile(address(directory, name)).asExclusive(false))
                .thenApply(files::adopt));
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

  CompletableFuture<FileStatus> remove(FileStatus directory, String name) {
    return attempt(
        client -> client.remove(directory, name),
        () -> atMaster(address(directory, name), new PathChange.Delete(false, true, false)));
  }

  CompletableFuture<FileStatus> rename(
      FileStatus from, String name, FileStatus to, String newName) {
    return attempt(
        client -> client.rename(from, name, to, newName, true),
        () -> atMaster(address(from, name), new PathChange.Rename(address(to, newName), true)));
  }

  CompletableFuture<FileStatus> link(FileStatus file, FileStatus directory, String name) {
    return attempt(
        client -> client.link(file.id(), file.path(), directory, name),
        () ->
            atMaster(
                address(directory, name), new PathChange.CreateLink(FilePath.ofId(file.id()))));
  }

  CompletableFuture<FileStatus> exchange(FileStatus one, FileStatus other) {
    return ifDelegating(
            client ->
                client
                    .beforePublishing(one.id())
                    .thenCompose(_ -> client.beforePublishing(other.id())))
        .thenCompose(_ -> atMaster(one.path(), new PathChange.Exchange(other.path())));
  }

  CompletableFuture<FileStatus> change(FileStatus entry, PathChange change) {
    return attempt(
        client -> client.change(entry.id(), entry.path(), List.of(change)),
        () -> atMaster(FilePath.ofId(entry.id()), change));
  }

  CompletableFuture<?> hold(FileId file, FilePath path) {
    return attempt(
        client -> client.hold(file, path).thenApply(held -> Optional.of(held).filter(is -> is)),
        () -> atMaster(FilePath.ofId(file), new PathChange.Hold(true)).thenApply(_ -> true));
  }

  CompletableFuture<Void> release(FileId file) {
    return ifDelegating(client -> client.settle(file))
        .thenCompose(_ -> atMaster(FilePath.ofId(file), new PathChange.Hold(false)))
        .thenRun(() -> {});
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

  private static FilePath address(FileStatus directory, String name) {
    return FilePath.ofId(directory.id()).child(name);
  }

  CompletableFuture<FileStatus> atMaster(FilePath path, PathChange change) {
    var batch = new SmallFiles.Batch(List.of(change.at(path)), List.of(), false);
    return stack
        .router
        .change("change " + path, (master, id) -> master.writeFiles(id, batch))
        .thenApply(
            result -> {
              stack.session.seen(result.session());
              return switch (result.outcomes().getFirst()) {
                case SmallFiles.Succeeded succeeded -> succeeded.status();
                case SmallFiles.Failed failed -> throw failed.toException();
              };
            });
  }

  private <T> CompletableFuture<T> attempt(
      Function<DelegationClient, CompletableFuture<Optional<T>>> delegated,
      Supplier<CompletableFuture<T>> ordinary) {
    return delegations
        .map(delegated)
        .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()))
        .thenCompose(done -> done.map(CompletableFuture::completedFuture).orElseGet(ordinary));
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
