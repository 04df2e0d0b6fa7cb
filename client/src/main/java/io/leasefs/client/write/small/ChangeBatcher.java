package io.leasefs.client.write.small;

import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.SmallFiles.Batch;
import io.leasefs.common.api.SmallFiles.BatchResult;
import io.leasefs.common.api.SmallFiles.Change;
import io.leasefs.common.api.SmallFiles.Failed;
import io.leasefs.common.api.SmallFiles.Outcome;
import io.leasefs.common.api.SmallFiles.Reservation;
import io.leasefs.common.api.SmallFiles.Succeeded;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.SessionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Sends file changes to the master, one batch at a time. Whatever arrives while a batch is in
 * flight forms the next one. Confined to the serial executor.
 */
final class ChangeBatcher {
  /** How long a change with no waiting caller is delayed, so that it can share a batch. */
  private static final long LINGER_NANOS = 1_000_000;

  /** The master's answer to one change, or to the last member of a group. */
  record Answer(Outcome outcome, SessionId session, long openNumber) {
    FileStatus statusOrThrow() {
      if (outcome instanceof Failed failed) {
        throw failed.toException();
      }
      return ((Succeeded) outcome).status();
    }
  }

  private record Entry(
      Change change, boolean endSession, boolean alone, CompletableFuture<Answer> answer) {}

  private final Executor serial;
  private final Scheduler scheduler;
  private final MasterRouter router;
  private final WriterMarks marks;
  private final BatchPacer pacer;
  private final Deque<Entry> queue = new ArrayDeque<>();
  private final Queue<ChunkHandle> released = new ArrayDeque<>();

  /** A batch is held by the pacer or in flight. */
  private boolean busy;

  private boolean due;
  private boolean lingering;

  ChangeBatcher(
      Executor serial,
      Scheduler scheduler,
      MasterRouter router,
      WriterMarks marks,
      BatchPacer pacer) {
    this.marks = marks;
    this.pacer = pacer;
    this.serial = serial;
    this.scheduler = scheduler;
    this.router = router;
  }

  /**
   * Queues a change; call {@link #flush} or {@link #flushSoon} next. If the future fails, the
   * change may still have been applied.
   */
  CompletableFuture<Answer> add(Change change, boolean endSession) {
    Entry entry = new Entry(change, endSession, false, new CompletableFuture<>());
    queue.add(entry);
    return entry.answer;
  }

  /** Ends a reservation. If the request is lost, the reservation ends with the session. */
  void release(Reservation reservation) {
    released.add(reservation.firstChunk());
    flushSoon();
  }

  void flush() {
    due = !queue.isEmpty() || !released.isEmpty();
    if (due && !busy) {
      busy = true;
      serial.execute(() -> pacer.pace(queue.size(), () -> false, this::send));
    }
  }

  boolean isBusy() {
    return busy;
  }

  void flushSoon() {
    if (!lingering) {
      lingering = true;
      scheduler.after(LINGER_NANOS, () -> serial.execute(this::lingered));
    }
  }

  private void lingered() {
    lingering = false;
    flush();
  }

  private void send() {

    List<Entry> entries = takeEntries();
    List<ChunkHandle> reservations = new ArrayList<>();
    while (!released.isEmpty() && reservations.size() < SmallFiles.MAX_BATCH) {
      reservations.add(released.remove());
    }
    due = !queue.isEmpty() || !released.isEmpty();

    List<Change> changes = new ArrayList<>(entries.size());
    boolean endSession = false;
    for (Entry entry : entries) {
      changes.add(entry.change);
      endSession |= entry.endSession;
    }
    Batch batch = new Batch(changes, reservations, endSession);

    Futures.onDone(
        marks.carry(batch, marked -> router.writeFiles("write", marked)),
        result -> serial.execute(() -> answered(entries, result)),
        failure -> serial.execute(() -> failed(entries, failure)));
  }

  private List<Entry> takeEntries() {
    List<Entry> entries = new ArrayList<>();
    int pathChars = 0;
    int members = 0;
    while (!queue.isEmpty()) {
      members += queue.element().change.members().size();
      pathChars += queue.element().change.pathChars();
      if (members > SmallFiles.MAX_BATCH || pathChars > SmallFiles.MAX_BATCH_PATH_CHARS) {
        break;
      }
      entries.add(queue.remove());
      if (entries.get(0).alone) {
        break;
      }
    }
    return entries;
  }

  private void answered(List<Entry> entries, BatchResult result) {
    int members = 0;
    for (Entry entry : entries) {
      members += entry.change.members().size();
    }
    if (result.outcomes().size() != members) {
      failed(
          entries,
          new LeaseFsException(
              ErrorCode.OUTCOME_UNKNOWN, "the master's answer does not match the batch"));
      return;
    }

    int last = -1;
    for (Entry entry : entries) {
      last += entry.change.members().size();
      entry.answer.complete(
          new Answer(result.outcomes().get(last), result.session(), result.openNumber()));
    }
    finished();
  }

  private void failed(List<Entry> entries, LeaseFsException failure) {
    if (entries.size() > 1 && failure.reason() == ErrorReason.LOCK_NOT_ALLOWED) {
      // The leader has refused the whole batch for the lock that one of its changes asks for.
      for (int i = entries.size() - 1; i >= 0; i--) {
        Entry entry = entries.get(i);
        queue.addFirst(new Entry(entry.change, entry.endSession, true, entry.answer));
      }
      due = true;
      finished();
      return;
    }
    List<Entry> failing = new ArrayList<>(entries);
    if (!entries.isEmpty() && MasterRouter.isUnanswered(failure)) {
      // Otherwise each queued batch would wait for the whole timeout in turn.
      failing.addAll(queue);
      queue.clear();
    }
    failing.forEach(entry -> entry.answer.completeExceptionally(failure));
    finished();
  }

  private void finished() {
    busy = false;
    if (due) {
      flush();
    }
    pacer.check();
  }
}
