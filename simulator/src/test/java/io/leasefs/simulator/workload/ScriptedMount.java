package io.leasefs.simulator.workload;

import io.leasefs.client.file.Descriptor;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A mount that does only what a test tells it to do. By default it has write-back. */
public final class ScriptedMount {
  public final List<LeaseFsException> losses = new ArrayList<>();

  /** The names of the methods that it has called on servers. */
  public final List<String> calls = new ArrayList<>();

  private final FaultyNetwork network;
  private final ClientStack stack;
  private final DelegatingClient client;

  public ScriptedMount(SimulatedWorld world, SimulatedProcess process) {
    this(world, process, ClientStack.TIMEOUT_NANOS, true);
  }

  public ScriptedMount(
      SimulatedWorld world, SimulatedProcess process, long timeoutNanos, boolean writeBack) {
    network = new FaultyNetwork(process, world.clientNetwork(process));
    network.observe((method, _, _) -> calls.add(method));
    stack = new ClientStack(world, process, network, new HostClock(process), timeoutNanos);
    var mode = writeBack ? DelegationWorkload.Mode.WRITE_BACK : DelegationWorkload.Mode.DEFAULT;
    client = new DelegatingClient(stack, mode, losses::add);
  }

  public void delayContent(long nanos) {
    network.delayContent(nanos);
  }

  /** From now on, lists the requests other than renewals. Parallel ones of a kind count once. */
  public List<String> recordRoundTrips() {
    List<String> methods = new ArrayList<>();
    List<CompletableFuture<?>> inFlight = new ArrayList<>();
    network.observe((method, _, result) -> {
      calls.add(method);
      if (result instanceof CompletableFuture<?> answer && !method.startsWith("renew")) {
        inFlight.removeIf(CompletableFuture::isDone);
        if (inFlight.isEmpty() || !methods.getLast().equals(method)) {
          methods.add(method);
        }
        inFlight.add(answer);
      }
    });
    return methods;
  }

  public CompletableFuture<?> sync(FileStatus directory) {
    return client.sync(directory);
  }

  public void cutOffFromMasters(long nanos) {
    network.clog(nanos);
  }

  public List<FilePath> delegated() {
    return client.delegated();
  }

  public CompletableFuture<FileStatus> mkdir(FilePath path) {
    return stack.mkdirs(path);
  }

  public CompletableFuture<FileStatus> stat(FileStatus directory, String name) {
    return client.entry(directory, name).thenApply(Optional::orElseThrow);
  }

  /** Like {@code --skip-trash}. */
  public void skipTrash() {
    client.namespace.setSkipTrash(true);
  }

  public CompletableFuture<?> remove(FileStatus directory, String name) {
    return client.namespace.remove(directory, name, 0);
  }

  /** Removes a file that this mount has open. */
  public CompletableFuture<?> removeOpen(FileStatus directory, FileStatus file) {
    return client
        .namespace
        .hold(file.id(), file.path())
        .thenCompose(_ -> remove(directory, file.path().name()));
  }

  public CompletableFuture<Descriptor> open(FileStatus file) {
    return client.openForWrite(file);
  }

  public CompletableFuture<ByteBuffer> read(Descriptor open) {
    return client.read(open);
  }

  public CompletableFuture<FileStatus> change(FileStatus entry, PathChange change) {
    return client.namespace.change(entry.id(), entry.path(), List.of(change));
  }

  public MetadataCache newCache() {
    return new MetadataCache(stack.edges, stack.router, "mount", 1_000);
  }

  public MasterRouter router() {
    return stack.router;
  }

  public CompletableFuture<ByteBuffer> read(FileStatus file) {
    return client.read(file);
  }

  public CompletableFuture<Descriptor> create(FileStatus directory, String name) {
    return client.createFile(directory, name);
  }

  /** Creates a file of zeros, and leaves it open. */
  public CompletableFuture<Descriptor> create(FileStatus directory, String name, int bytes) {
    return client
        .createFile(directory, name)
        .thenCompose(file -> file.write(0, ByteBuffer.allocate(bytes)).thenApply(_ -> file));
  }

  public CompletableFuture<RangeSession> openLocks() {
    return new LockClient(stack.edges, stack.router)
        .openResumableRanges(new LockClient.Settings("mount", 4_000_000_000L, false));
  }

  public CompletableFuture<Boolean> tryLock(RangeSession locks, FileStatus file) {
    return client
        .setLock(locks, file, new LockRange(1, 0, LockRange.Mode.EXCLUSIVE, 0, 0))
        .thenApply(Optional::isEmpty);
  }

  public CompletableFuture<Void> whenLocksAreCertain(RangeSession locks) {
    return CompletableFuture.allOf(client.confirmLocks(locks));
  }

  /** Opens a file whose writes depend on these locks. */
  public CompletableFuture<Descriptor> openLocked(RangeSession locks, FileStatus file) {
    return client
        .openForWrite(file)
        .thenApply(open -> {
          open.file().writeOnlyAfter(() -> whenLocksAreCertain(locks));
          open.file().writeOnlyWhile(() -> !locks.isLost());
          return open;
        });
  }

  /** Becomes the exclusive writer of a file. */
  public CompletableFuture<AsyncAppender> openExclusive(FileStatus file) {
    return stack.openFiles.openExclusive(file.path());
  }

  public CompletableFuture<?> unmount() {
    return client.close();
  }
}
