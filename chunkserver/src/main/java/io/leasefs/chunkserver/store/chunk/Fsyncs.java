package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.server.disk.ForceQueue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one chunk's fsyncs through the disk's {@link ForceQueue}, and tracks what still needs one.
 * Used only by the queue's task, except where a method says otherwise.
 */
final class Fsyncs {
  private static final Logger LOG = LoggerFactory.getLogger(Fsyncs.class);

  private final ForceQueue forces;
  private final Executor mailbox;
  private final Executor afterFsync;
  private final QueueState state;
  final WriteBack writeBack;
  private final AtomicInteger running = new AtomicInteger();
  private final List<DiskFile> retired = new ArrayList<>();
  final ExplicitSyncs explicit = new ExplicitSyncs(this::forceAsync);

  /** Whether the data file has bytes that the journal cannot redo, and that no fsync will cover. */
  boolean dataUnforced;

  /**
   * The number of running fsyncs that have cleared {@link #dataUnforced}. Until they finish, the
   * data file's bytes do not count as durable.
   */
  int dataForces;

  /** Whether anything was written since the last background flush began. Any thread. */
  volatile boolean dirty;

  /** Both executors run a task in the queue. The second may use the calling thread for that. */
  Fsyncs(
      ForceQueue forces,
      WriteBack writeBack,
      Executor mailbox,
      Executor afterFsync,
      QueueState state) {
    this.afterFsync = afterFsync;
    this.writeBack = writeBack;
    this.forces = forces;
    this.mailbox = mailbox;
    this.state = state;
  }

  /** Any thread. */
  boolean isIdle() {
    return running.get() == 0;
  }

  void dataChanged() {
    dataUnforced = true;
    dirty = true;
    explicit.dataChanged();
  }

  /** Returns whether a stream must wait for the disk's flushes. If so, {@code next} runs later. */
  boolean awaitsFlush(DiskCall next) {
    return writeBack.holds(() ->
        mailbox.execute(() -> {
          if (state.isRunning()) {
            state.runOrFail(next);
          }
        }));
  }

  /** Starts an fsync; {@code next} runs on the queue's executor unless the queue has halted. */
  void force(DiskFile which, DiskCall next) {
    force(which, next, () -> {});
  }

  private void force(DiskFile which, DiskCall next, Runnable ifHalted) {
    running.incrementAndGet();
    // Recording a failure takes further fsyncs, for which no other callback should wait.
    forces.force(
        which,
        failure ->
            (failure == null ? afterFsync : mailbox)
                .execute(() -> finished(failure, next, ifHalted)));
  }

  private void finished(@Nullable IOException failure, DiskCall next, Runnable ifHalted) {
    running.decrementAndGet();
    closeRetired();
    if (failure != null) {
      state.fail(failure);
    } else if (state.isRunning()) {
      state.runOrFail(next);
    }
    if (!state.isRunning()) {
      ifHalted.run();
    }
  }

  private CompletableFuture<Boolean> forceAsync(DiskFile which) {
    CompletableFuture<Boolean> forced = new CompletableFuture<>();
    force(which, () -> forced.complete(true), () -> forced.complete(false));
    return forced;
  }

  /** Closes a replaced journal as soon as no fsync is running. */
  void retire(DiskFile journal) {
    retired.add(journal);
    closeRetired();
  }

  private void closeRetired() {
    if (!isIdle()) {
      return;
    }
    for (DiskFile old : retired) {
      try {
        old.close();
      } catch (IOException e) {
        LOG.warn("close failed file={} error={}", old, e.getMessage());
      }
    }
    retired.clear();
  }
}
