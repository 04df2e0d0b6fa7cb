package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.pipeline.PayloadReferences;
import io.leasefs.chunkserver.replica.ReplicaAction.Append;
import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaAction.DiskAction;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.disk.ForceQueue;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Executes one chunk's disk actions in the order of their ids, and reports progress to the core.
 *
 * <p>Queued actions run together, in a {@link BatchWriter}. {@link QueueState} describes what an
 * error does.
 *
 * <p>Any thread may call {@link #submit}. Everything else runs one run at a time, on the executor
 * or on the thread that has finished an fsync, and may block on the disk. Events are delivered
 * there, in order; the receiver must not block. An action cannot be refused, so the caller checks
 * {@link #isFull} before the core accepts more.
 */
public final class ActionQueue {
  private static final Logger LOG = LoggerFactory.getLogger(ActionQueue.class);

  private static final int MAX_BATCH = 512;
  private static final long MAX_BATCH_BYTES = 8 << 20;

  /** A stream keeps its thread for this many batches in a row. */
  private static final int BATCHES_PER_TURN = 8;

  /** The queue is full above this many payload bytes; see {@link #isFull}. */
  static final long FULL_BYTES = 64 << 20;

  /** The queue is full above this many actions; see {@link #isFull}. */
  static final int FULL_ACTIONS = 16_384;

  /** An action and its payload's reference counter. */
  private record Queued(DiskAction action, PayloadReferences payloads) {}

  private static final PayloadReferences UNPOOLED = new PayloadReferences(_ -> {}, () -> {});

  private final ChunkFile file;
  private final Executor executor;
  private final Executor blocking;
  private final Clock clock;
  private final BufferPool scratchPool;
  private final QueueState state;
  private final Fsyncs fsyncs;
  private final Watermarks watermarks;
  private final Overwrites overwrites;
  private final Compactions compactions;
  private final BatchWriter writer;

  // Guarded by this.
  private final ArrayDeque<Queued> actions = new ArrayDeque<>();
  private final ArrayDeque<Runnable> mail = new ArrayDeque<>();
  private long queuedBytes;
  private boolean scheduled;
  private long lastUsed;

  public ActionQueue(
      ChunkFile file,
      Executor executor,
      Executor blocking,
      ForceQueue forces,
      WriteBack writeBack,
      Scheduler scheduler,
      Clock clock,
      BufferPool scratchPool,
      boolean damaged,
      Runnable distrust) {
    this.file = file;
    this.executor = executor;
    this.blocking = blocking;
    this.clock = clock;
    this.scratchPool = scratchPool;
    this.lastUsed = clock.nanos();
    Scheduler timers = (delay, task) -> scheduler.after(delay, () -> mail(task));
    state = new QueueState(file.header().spec().handle(), damaged, distrust);
    fsyncs = new Fsyncs(forces, writeBack, this::mail, this::mailFromDiskThread, state);
    watermarks = new Watermarks(file, fsyncs, state, timers);
    overwrites = new Overwrites(file, fsyncs, state);
    compactions = new Compactions(file, fsyncs, state);
    writer = new BatchWriter(file, fsyncs, watermarks, overwrites, compactions, state);
  }

  /** Sets the receiver of events. Call it before the first action. */
  public void tell(Consumer<ReplicaEvent> receiver) {
    mail(() -> state.setReceiver(receiver));
  }

  /**
   * Queues actions, which must be in the order of their ids. Their payload buffers must never be
   * reused.
   */
  public void submit(List<? extends DiskAction> more) {
    submit(more, UNPOOLED);
  }

  /**
   * Queues actions, which must be in the order of their ids. Each payload buffer is retained until
   * it is written or dropped.
   */
  public void submit(List<? extends DiskAction> more, PayloadReferences payloads) {
    if (more.isEmpty()) {
      return;
    }
    boolean start;
    synchronized (this) {
      for (DiskAction action : more) {
        if (action instanceof Append append) {
          payloads.retain(append.mutation().payload());
        }
        actions.add(new Queued(action, payloads));
        queuedBytes += bytes(action);
      }
      lastUsed = clock.nanos();
      start = schedule();
    }
    if (start) {
      executor.execute(this::run);
    }
  }

  /** Whether the caller should stop accepting mutations for now. */
  public synchronized boolean isFull() {
    return queuedBytes > FULL_BYTES || actions.size() > FULL_ACTIONS;
  }

  /** Whether a write or fsync has failed, or the replica was corrupt when it was opened. */
  public boolean isFailed() {
    return !state.isRunning();
  }

  /** Whether the queue has run out of space or was renewed, and has no I/O running. */
  public synchronized boolean isReadyToReopen() {
    return state.isRecoverable() && !state.isStopped() && !scheduled && fsyncs.isIdle();
  }

  /** Whether the queue has stopped only for lack of space. */
  public boolean waitsForSpace() {
    return state.isOutOfSpace();
  }

  /** Records that the replica's recovery ran out of disk space. Call it before the first action. */
  public void awaitRoom() {
    state.recoveryRanOutOfSpace();
  }

  /** Whether nothing is running and no action has been submitted for this long. */
  public synchronized boolean isQuiet(long nanos) {
    return !scheduled && clock.nanos() - lastUsed >= nanos;
  }

  /** Asks for compaction if the chunk has been idle and its journal is not small. */
  public void maintain(long idleNanos) {
    // A halted queue must stay idle, or it would never be found ready to reopen.
    if (state.isRunning() && isQuiet(idleNanos)) {
      mail(compactions::whenIdle);
    }
  }

  /** The state of the files when an fsync starts, which is what that fsync makes durable. */
  public record Extent(Journal journal, long journalBytes, long dataSerial, long cuts) {}

  /** Whether anything was written since the last {@link #beginFlush}. */
  public boolean isDirty() {
    return fsyncs.dirty;
  }

  /**
   * Passes on how far the files have been written. Give that value to {@link #endFlush} after the
   * disk is flushed.
   */
  public void beginFlush(Consumer<Extent> next) {
    fsyncs.dirty = false;
    mail(() -> {
      compactions.flushBegins();
      state.runOrFail(overwrites::flushBegins);
      next.accept(watermarks.extent(/* withData= */ true));
    });
  }

  /** Notes that the whole disk was flushed after {@link #beginFlush}. */
  public void endFlush(Extent extent) {
    mail(() -> {
      file.markDirectorySynced();
      watermarks.forced(extent);
      state.runOrFail(overwrites::flushEnded);
      state.runOrFail(this::recordSeal);
      checkFilesExist();
    });
  }

  private void recordSeal() throws IOException {
    if (compactions.flushEnded()) {
      watermarks.writeIfDue();
    }
  }

  /** Whether the chunk's seal waits for the next flush of the disk. */
  public boolean sealAwaitsFlush() {
    return compactions.sealAwaitsFlush();
  }

  /**
   * Notes that the disk was flushed for a clean stop. Writes on the caller's thread, unless the
   * queue is busy.
   */
  public synchronized void flushedAtStop() {
    if (!scheduled) {
      compactions.flushBegins();
      state.runOrFail(this::recordSeal);
    }
  }

  /** Fails the replica if one of its files has been deleted. Any thread. */
  public void verifyFilesExist() {
    mail(this::checkFilesExist);
  }

  private void checkFilesExist() {
    try {
      if (state.isRunning()) {
        file.checkFilesExist();
      }
    } catch (TransientDiskException e) {
      LOG.debug("files cannot be checked file={} error={}", file.data(), e.getMessage());
    } catch (IOException e) {
      state.fail(e);
    }
  }

  /** Fails the replica, because a failed flush of the disk or a file may have lost its writes. */
  public void flushFailed(IOException failure) {
    mail(() -> {
      if (!state.isStopped()) {
        state.fail(failure);
      }
    });
  }

  /**
   * Rewrites a corrupt block between batches; see {@link ChunkContent#putBack}. A failed write does
   * not fail the replica, whose other blocks are still useful.
   */
  public CompletableFuture<Boolean> putBack(int block, ByteBuffer bytes) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    mail(() -> {
      try {
        if (!state.isRunning()) {
          throw new IOException(file.data() + ": a write or fsync has failed here");
        }
        fsyncs.explicit.dataChanged();
        var _ = done.complete(file.content().putBack(block, bytes));
      } catch (IOException e) {
        var _ = done.completeExceptionally(e);
      }
    });
    return done;
  }

  /**
   * Compacts the journal, which makes everything durable, and then halts the queue. The chunk must
   * then be reopened. Reports on the queue's executor whether this succeeded.
   */
  public void renew(Snapshot snapshot, Consumer<Boolean> callback) {
    mail(() -> {
      boolean renewed = state.isRunning() && fsyncs.isIdle() && renewed(snapshot);
      if (renewed) {
        state.renewed();
      }
      callback.accept(renewed);
    });
  }

  private boolean renewed(Snapshot snapshot) {
    try {
      file.data().force();
      file.journal().file().force();
    } catch (IOException e) {
      state.fail(e);
      return false;
    }
    ByteBuffer scratch = scratchPool.take();
    try {
      file.compact(snapshot, scratch).close();
      return true;
    } catch (IOException | RuntimeException e) {
      LOG.warn("journal cannot be written anew file={} reason=\"{}\"", file.data(), e.toString());
      return false;
    } finally {
      scratchPool.give(scratch);
    }
  }

  public boolean isStopped() {
    return state.isStopped();
  }

  /** Requests a flush, because an earlier process may not have fsynced the files. */
  public void markDirty() {
    fsyncs.dirty = true;
  }

  /** Drops all queued actions without reporting them, because the chunk is being deleted. */
  public void stop() {
    state.stop();
  }

  /** Runs the task on the queue's executor, between batches. */
  public void mail(Runnable task) {
    if (addMail(task)) {
      executor.execute(this::run);
    }
  }

  /** Like {@link #mail}, but an idle queue runs on the calling thread, which saves a wake-up. */
  private void mailFromDiskThread(Runnable task) {
    if (addMail(task)) {
      run();
    }
  }

  /** Returns whether the caller must have the queue run. */
  private synchronized boolean addMail(Runnable task) {
    mail.add(task);
    return schedule();
  }

  private boolean schedule() {
    if (scheduled) {
      return false;
    }
    scheduled = true;
    return true;
  }

  private static long bytes(DiskAction action) {
    return action instanceof Append append ? append.mutation().payloadBytes() : 0;
  }

  /** The tasks and actions that run together. */
  private static final class Batch {
    final List<Runnable> tasks = new ArrayList<>();
    final List<Queued> queued = new ArrayList<>(2);
    final List<DiskAction> actions = new ArrayList<>(2);
    long bytes;
    boolean streams;
    boolean compacts;
  }

  private void run() {
    Batch batch = collect(new Batch());
    // Move to a thread that may block: a compaction's fsync or a direct write would stall the
    // network event loop.
    Executor target = batch.streams ? streamExecutor() : batch.compacts ? blocking : executor;
    if (!target.equals(executor)) {
      target.execute(() -> runBlocking(collect(batch)));
    } else if (runBatch(batch)) {
      executor.execute(this::run);
    }
  }

  private Executor streamExecutor() {
    return fsyncs.writeBack.executorForStreams(blocking);
  }

  /** Also runs what arrives meanwhile, unless the disk is so slow that streams take turns. */
  private void runBlocking(Batch first) {
    boolean more = runBatch(first);
    for (int i = 1; more && i < BATCHES_PER_TURN && streamExecutor().equals(blocking); i++) {
      more = runBatch(collect(new Batch()));
    }
    if (more && hasLargeBacklog()) {
      streamExecutor().execute(() -> runBlocking(collect(new Batch())));
    } else if (more) {
      executor.execute(this::run);
    }
  }

  private synchronized boolean hasLargeBacklog() {
    return queuedBytes >= ChunkFile.UNCACHED_PAYLOAD;
  }

  /** Adds what is queued, up to the limits of a batch. */
  private synchronized Batch collect(Batch batch) {
    while (!mail.isEmpty()) {
      batch.tasks.add(mail.remove());
    }
    while (!actions.isEmpty() && batch.queued.size() < MAX_BATCH && batch.bytes < MAX_BATCH_BYTES) {
      Queued next = actions.remove();
      long bytes = bytes(next.action());
      batch.queued.add(next);
      batch.actions.add(next.action());
      batch.bytes += bytes;
      batch.streams |= bytes >= ChunkFile.UNCACHED_PAYLOAD;
      batch.compacts |= next.action() instanceof Compact;
    }
    return batch;
  }

  /** Returns whether more is queued. If so, the caller must arrange for it to run. */
  private boolean runBatch(Batch batch) {
    try {
      for (Runnable queuedTask : batch.tasks) {
        queuedTask.run();
      }
      if (state.isRunning() && !batch.actions.isEmpty()) {
        carryOut(batch.actions);
      }
    } catch (IOException | RuntimeException e) {
      state.fail(e);
    }
    for (Queued done : batch.queued) {
      if (done.action() instanceof Append append) {
        done.payloads().release(append.mutation().payload());
      }
    }
    synchronized (this) {
      queuedBytes -= batch.bytes;
      scheduled = !actions.isEmpty() || !mail.isEmpty();
      return scheduled;
    }
  }

  private void carryOut(List<DiskAction> batch) throws IOException {
    ByteBuffer scratch = scratchPool.take();
    try {
      writer.write(batch, scratch);
    } finally {
      scratchPool.give(scratch);
    }
    overwrites.applyIfDue();
    if (fsyncs.explicit.expectedAfter(file.lastSerial())) {
      var _ = syncNow();
    }
    compactions.afterBatch();
  }

  /** Forces everything written so far to disk, whatever the chunk's durability. Any thread. */
  public void sync(CompletableFuture<Void> done) {
    mail(() -> {
      fsyncs.explicit.requested(file.lastSerial());
      var _ =
          syncNow()
              .thenAccept(forced -> {
                if (forced) {
                  done.complete(null);
                } else {
                  done.completeExceptionally(
                      new LeaseFsException(ErrorCode.UNREACHABLE, "cannot fsync " + file.data()));
                }
              });
    });
  }

  /** Completes with whether everything written so far is durable. */
  private CompletableFuture<Boolean> syncNow() {
    if (state.isRunning()) {
      state.runOrFail(file::syncDirectory);
    }
    return !state.isRunning()
        ? CompletableFuture.completedFuture(false)
        : fsyncs.explicit.sync(file.data(), file.journal());
  }
}
