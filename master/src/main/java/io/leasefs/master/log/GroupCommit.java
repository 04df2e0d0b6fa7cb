package io.leasefs.master.log;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.log.OperationLog.Committed;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Packs operations into log entries, in order. One entry is in flight at a time; operations that
 * arrive meanwhile share the next entry and its fsync. Thread-safe.
 *
 * <p>Clients that were just answered usually send their next operations together. An entry
 * therefore waits for as many operations as were outstanding at the last commit, but no longer than
 * that commit took. A lone client never waits, and after a wait that times out the next entries do
 * not either.
 */
public final class GroupCommit {
  /** A larger operation gets an entry to itself. */
  static final int MAX_BATCH_BYTES = 256 << 10;

  /** Below the 4 MiB that Ratis allows an entry. */
  static final int MAX_OPERATION_BYTES = 4_000_000;

  static final int MAX_QUEUED_BYTES = 32 << 20;
  static final int MAX_QUEUED_OPERATIONS = 1 << 15;

  private static final long MAX_WAIT_NANOS = 10_000_000;
  private static final int MAX_BACKOFF_ENTRIES = 64;

  /** With this many operations, the fixed cost of an entry no longer matters. */
  private static final int ENOUGH_OPERATIONS = 32;

  private final Consumer<Batch> log;
  private final LongSupplier clock;
  private final Scheduler timers;
  private final Deque<byte[]> queued = new ArrayDeque<>();
  private final Deque<CompletableFuture<Committed>> queuedResults = new ArrayDeque<>();
  private long queuedBytes;
  private @Nullable Batch inFlight;
  private long entries;
  private int expectedOperations;
  private long waitNanos;
  private Scheduler.@Nullable Cancellable waitTimer;
  private int backoffEntries;
  private long nextEntryThatMayWait;

  /** The log must eventually call {@link Batch#committed} or {@link Batch#fail} on each batch. */
  public GroupCommit(Consumer<Batch> log, LongSupplier clock, Scheduler timers) {
    this.clock = clock;
    this.timers = timers;
    this.log = log;
  }

  /** Appends an encoded operation. Fails with BUSY if too many are queued. */
  public CompletableFuture<Committed> append(byte[] operation) {
    if (operation.length > MAX_OPERATION_BYTES) {
      return CompletableFuture.failedFuture(
          invalid(
              "an operation of " + operation.length + " bytes is too large for the master's log"));
    }
    CompletableFuture<Committed> result = new CompletableFuture<>();
    synchronized (this) {
      if (queued.size() >= MAX_QUEUED_OPERATIONS
          || queuedBytes + operation.length > MAX_QUEUED_BYTES) {
        return CompletableFuture.failedFuture(
            new LeaseFsException(ErrorCode.BUSY, "too many operations are waiting for the log"));
      }
      queued.add(operation);
      queuedResults.add(result);
      queuedBytes += operation.length;
    }
    sendAfter(null);
    return result;
  }

  /** Sends the next batch if {@code finished} is the one in flight; null stands for none. */
  private void sendAfter(@Nullable Batch finished) {
    Batch next;
    synchronized (this) {
      if (inFlight != finished) {
        return;
      }
      if (finished != null) {
        expectedOperations =
            Math.min(ENOUGH_OPERATIONS, finished.operations.size() + queued.size());
        waitNanos = Math.min(MAX_WAIT_NANOS, clock.getAsLong() - finished.sentAt);
      }
      next = queued.isEmpty() || waitForMore() ? null : take(MAX_BATCH_BYTES);
      inFlight = next;
    }
    if (next != null) {
      log.accept(next);
    }
  }

  /** Decides whether the next entry waits, and starts or stops the timer accordingly. */
  private boolean waitForMore() {
    boolean wait =
        queued.size() < expectedOperations
            && queuedBytes < MAX_BATCH_BYTES
            && entries >= nextEntryThatMayWait;
    if (wait && waitTimer == null) {
      long entry = entries;
      waitTimer = timers.after(waitNanos, () -> timedOut(entry));
    } else if (!wait && waitTimer != null) {
      waitTimer.cancel();
      waitTimer = null;
      backoffEntries /= 2;
    }
    return wait;
  }

  private void timedOut(long entry) {
    synchronized (this) {
      if (entry != entries) {
        return;
      }
      waitTimer = null;
      backoffEntries = Math.min(MAX_BACKOFF_ENTRIES, 2 * backoffEntries + 1);
      nextEntryThatMayWait = Math.max(nextEntryThatMayWait, entries + backoffEntries);
    }
    sendAfter(null);
  }

  /** Sends what is waiting, and uses no timer from now on. */
  public void stopWaiting() {
    synchronized (this) {
      nextEntryThatMayWait = Long.MAX_VALUE;
    }
    sendAfter(null);
  }

  private Batch take(long maxBytes) {
    entries++;
    Batch batch = new Batch();
    long bytes = 0;
    while (!queued.isEmpty() && (bytes == 0 || bytes + queued.getFirst().length <= maxBytes)) {
      bytes += queued.getFirst().length;
      batch.operations.add(queued.removeFirst());
      batch.results.add(queuedResults.removeFirst());
    }
    queuedBytes -= bytes;
    return batch;
  }

  private synchronized List<CompletableFuture<Committed>> dropQueuedAfter(Batch failed) {
    if (inFlight != failed) {
      return List.of();
    }
    inFlight = null;
    expectedOperations = 0;
    return take(Long.MAX_VALUE).results;
  }

  /** The operations of one log entry. */
  public final class Batch {
    private final long sentAt = clock.getAsLong();
    private final List<byte[]> operations = new ArrayList<>();
    private final List<CompletableFuture<Committed>> results = new ArrayList<>();

    private Batch() {}

    public byte[] encode() {
      return LogEntryCodec.encode(operations);
    }

    /** The entry is durable, so the next one can be written while this one is applied. */
    public void committed() {
      sendAfter(this);
    }

    /** Reports the result of the operation at this position. */
    public void applied(int position, Committed result) {
      results.get(position).complete(result);
    }

    public boolean isDone() {
      return results.getLast().isDone();
    }

    /** Fails this batch and the operations queued behind it, which were never appended. */
    public void fail(LeaseFsException failure) {
      List<CompletableFuture<Committed>> dropped = dropQueuedAfter(this);
      results.forEach(result -> result.completeExceptionally(failure));
      LeaseFsException notAppended =
          failure.code() == ErrorCode.OUTCOME_UNKNOWN
              ? new LeaseFsException(ErrorCode.NOT_LEADER, "this master is no longer the leader")
              : failure;
      dropped.forEach(result -> result.completeExceptionally(notAppended));
    }
  }
}
