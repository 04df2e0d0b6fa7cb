package io.leasefs.simulator.workload;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.lock.LockClaim;
import io.leasefs.client.lock.LockClient;
import io.leasefs.client.lock.RangeSession;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.client.write.append.AsyncAppender;
import io.leasefs.client.write.small.SmallFileClient;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.LockRange;
import io.leasefs.master.state.StateView;
import io.leasefs.simulator.rules.EvictionRules;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.SimulatedWorld;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client that is going to be evicted. It takes some kinds of lease, and keeps making some kinds
 * of change whatever errors it gets.
 */
final class Victim {
  private static final long MILLI = 1_000_000;
  private static final int RECORD_BYTES = 50;

  final ClientKey key;
  final ClientStack stack;
  private final EventLoop loop;
  private final Random random;
  private final FilePath home;
  private final MetadataCache cache;
  private @Nullable DelegatingClient mount;
  private @Nullable LockClaim lock;
  private @Nullable RangeSession ranges;
  private @Nullable FileId exclusiveFile;

  /** Until this true time, the master must leave the exclusive opening alone. */
  private long exclusiveUntil;

  private int names;
  private boolean evicted;

  Victim(SimulatedWorld world, SimulatedProcess process, FilePath home, Random random) {
    this.loop = process.host().loop();
    this.random = random;
    this.home = home;
    this.stack = ClientStack.withHostClock(world, process);
    this.key = ClientKey.of(stack.router.client());
    this.cache = new MetadataCache(stack.edges, stack.router, "victim", 4);
  }

  /** Another client has the shared file open too, so that its chunk stays open. */
  void start(FileStatus shared, FileStatus mounted) {
    if (random.nextInt(3) == 0) {
      repeat(() -> stack.openFiles.openForWrite(shared.path(), 0).thenCompose(this::abandonAppend));
    } else {
      Futures.ignore(
          stack.openFiles.openForWrite(shared.path(), 0).thenAccept(this::keepAppending));
      maybe(() -> overwrite(shared.path()));
    }
    maybe(() -> repeat(() -> stack.mkdirs(newPath())));
    maybe(this::putSmallFiles);
    maybe(this::takeLocks);
    maybe(() -> Futures.ignore(cache.stat(shared.path().parent().parent())));
    switch (random.nextInt(4)) {
      case 0 -> writeExclusively();
      case 1, 2 -> mount(mounted);
      default -> {}
    }
  }

  /** From now on, every change that it begins must fail. */
  void evicted() {
    evicted = true;
  }

  /** A lease on which the client relies, although the log has ended it. */
  Optional<String> brokenLease(StateView view) {
    if (!stack.process.isAlive()) {
      return Optional.empty();
    }
    boolean finished = view.evicted().isFinished(key);
    boolean noLocks = finished || view.locks().sessionsOf(key).isEmpty();
    if (noLocks && ((lock != null && lock.isHeld()) || (ranges != null && ranges.isValid()))) {
      return Optional.of("a lock");
    }
    if (view.evicted().refusesChanges(key) && mount != null && !mount.delegated().isEmpty()) {
      return Optional.of("a delegation");
    }
    if (finished && cache.cachedStatus(home.parent().text()) != null) {
      return Optional.of("a cache lease");
    }
    return Optional.ofNullable(exclusiveFile)
        .flatMap(view::file)
        .filter(file -> file.openings().isEmpty() && loop.now() < exclusiveUntil)
        .map(_ -> "an exclusive opening");
  }

  private void keepAppending(AsyncAppender appender) {
    repeat(() -> appender.append(ByteBuffer.allocate(RECORD_BYTES)));
  }

  /** Closes the file soon after an append, whether or not that has been answered. */
  private CompletableFuture<FileStatus> abandonAppend(AsyncAppender appender) {
    Futures.ignore(appender.append(ByteBuffer.allocate(RECORD_BYTES)));
    CompletableFuture<FileStatus> closed = new CompletableFuture<>();
    var _ =
        stack.process.after(
            random.nextLong(20 * MILLI),
            () -> Futures.pass(appender.close(Optional.empty(), false), closed));
    return closed;
  }

  private void overwrite(FilePath path) {
    Futures.ignore(
        stack
            .openEditor(path)
            .thenAccept(
                editor -> repeat(() -> editor.write(0, ByteBuffer.allocate(RECORD_BYTES)))));
  }

  private void putSmallFiles() {
    SmallFileClient files = stack.newSmallFileClient();
    repeat(() ->
        files.put(
            stack.smallFile(newPath()),
            ByteBuffer.allocate(RECORD_BYTES),
            false,
            Optional.empty()));
  }

  private void takeLocks() {
    LockClient locks = new LockClient(stack.edges, stack.router);
    var settings =
        new LockClient.Settings("victim", (1_000 + random.nextInt(4_000)) * MILLI, false);
    if (random.nextBoolean()) {
      lock = locks.claim(home.text(), "", settings, 0);
    } else {
      LockRange range = new LockRange(1, 1, LockRange.Mode.EXCLUSIVE, 0, 9);
      Futures.ignore(
          locks
              .openResumableRanges(settings)
              .thenCompose(
                  session -> session.set(home.text(), range).thenRun(() -> ranges = session)));
    }
  }

  private void writeExclusively() {
    long askedAt = loop.now();
    Futures.ignore(
        stack
            .newSmallFileClient()
            .create(stack.smallFile(newPath()).asExclusive(false))
            .thenAccept(appender -> {
              exclusiveFile = appender.status().id();
              exclusiveUntil = askedAt + stack.swarm.clientTtlNanos();
              keepAppending(appender);
            }));
  }

  private void mount(FileStatus directory) {
    var client = new DelegatingClient(stack, DelegationWorkload.Mode.WRITE_BACK, _ -> {});
    mount = client;
    repeat(() ->
        client
            .createFile(directory, "f" + ++names)
            .thenCompose(file ->
                ClientStack.andFinally(
                    file.write(0, ByteBuffer.allocate(RECORD_BYTES)), _ -> file.release())));
  }

  private void repeat(Supplier<CompletableFuture<?>> change) {
    boolean mustFail = evicted;
    Futures.ignore(
        change
            .get()
            .whenComplete((result, failure) -> {
              if (mustFail && stack.swarm.clocksInBound()) {
                loop.evaluated(EvictionRules.NAME);
                if (failure == null) {
                  stack.violated(
                      EvictionRules.NAME,
                      "a change of evicted client " + key + " succeeds: " + result);
                }
              }
              var _ = stack.process.after((10 + random.nextInt(600)) * MILLI, () -> repeat(change));
            }));
  }

  private FilePath newPath() {
    return home.child("e" + ++names);
  }

  private void maybe(Runnable activity) {
    if (random.nextBoolean()) {
      activity.run();
    }
  }
}
