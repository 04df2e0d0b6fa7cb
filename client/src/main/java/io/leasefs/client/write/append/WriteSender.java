package io.leasefs.client.write.append;

import io.leasefs.client.retry.RecoveryHint;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.SealedChunk;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * Decides what to send next for one file: frames, or a request for the next chunk or a new session.
 *
 * <p>The file moves on only when no write is outstanding in the current chunk. Writes that the
 * chunk definitely lacks move with it, in order and with their sequences. Each frame names the
 * nearest lower outstanding sequence as {@code after}, so it cannot overtake that write.
 */
final class WriteSender<T> {

  private final FileId file;
  private final Durability durability;
  private final WriteLimits limits;
  private final WriteWindow<T> window;
  private final ChunkCursor<T> cursor;
  private final WriteTimers<T> timers;
  private final List<WriteAction<T>> actions;

  SessionId session;

  /** The token of all unfinished writes: the largest among this process's openings of the file. */
  long token;

  /** The room that the latest request for a chunk asked for. */
  int neededBytes;

  boolean addAsked;
  boolean sessionLost;
  boolean reopenAsked;

  WriteSender(
      FileId file,
      Durability durability,
      SessionId session,
      WriteLimits limits,
      WriteWindow<T> window,
      ChunkCursor<T> cursor,
      WriteTimers<T> timers,
      List<WriteAction<T>> actions) {
    this.file = file;
    this.durability = durability;
    this.session = session;
    this.limits = limits;
    this.window = window;
    this.cursor = cursor;
    this.timers = timers;
    this.actions = actions;
  }

  /** Emits every action that is possible now. */
  void pump(long now) {
    if (window.firstWaiting() == null || reopenAsked) {
      return;
    }
    if (timers.resumePending) {
      cursor.askLayout();
      return;
    }
    if (cursor.chunk == null) {
      withoutChunk(now);
      return;
    }
    if (cursor.seal.isPresent() || sessionLost) {
      if (window.firstOutstanding() == null
          && cursor.unsynced.awaitsConfirmationBy(cursor.chunk.handle())) {
        offerFirstWrite(now);
      }
      if (window.firstOutstanding() == null) {
        leave(now);
      } else {
        // Resend only outstanding writes, to learn their outcome.
        sendUnsent(now, true);
      }
    } else {
      fillWindow();
      sendUnsent(now, false);
    }
    sendAhead(now);
    cursor.askLayout();
  }

  /** The chunk will refuse the write, and its answer shows whether it has lost earlier ones. */
  private void offerFirstWrite(long now) {
    if (window.numbered.isEmpty()) {
      window.numberNext();
    }
    Objects.requireNonNull(window.firstWaiting()).keepPlace();
    timers.heardAt = now;
  }

  private void withoutChunk(long now) {
    completeSeals(Optional.empty(), now);
    if (window.firstWaiting() != null) {
      requestNext(-1, Optional.empty());
    }
  }

  private void leave(long now) {
    if (cursor.seal.isPresent()) {
      completeSeals(cursor.seal, now);
      if (window.firstWaiting() == null) {
        return;
      }
    }
    requestNext(cursor.layout().index(), cursor.seal);
  }

  /**
   * One request at a time: an AddChunk answer that arrived after a reopen would move the file out
   * of a chunk with outstanding writes.
   */
  private void requestNext(int after, Optional<ChunkSeal> by) {
    if (addAsked) {
      return;
    }
    SpareChunk<T> spare = cursor.spare;
    if (spare != null && by.isPresent() && shouldAttach(spare)) {
      addAsked = true;
      spare.claim();
      actions.add(new WriteAction.AttachSpare<>(spare.layout.handle(), by.get()));
      return;
    }
    cursor.dropSpare();
    if (sessionLost) {
      reopenAsked = true;
      actions.add(new WriteAction.Reopen<>());
    } else {
      addAsked = true;
      neededBytes = Math.max(1, Objects.requireNonNull(window.firstWaiting()).length());
      actions.add(new WriteAction.AddChunk<>(after, by, neededBytes));
    }
  }

  /** An unanswered request is repeated while a write depends on its outcome. */
  private boolean shouldAttach(SpareChunk<T> spare) {
    return spare.isClaimed()
        ? !spare.unfinished(window).isEmpty()
        : !sessionLost && !spare.failed && spare.holdsPrefixOf(window.after(0));
  }

  /**
   * Sends the writes that follow the end of the current chunk to its spare, within the same window.
   */
  private void sendAhead(long now) {
    SpareChunk<T> spare = cursor.spare;
    if (spare == null || sessionLost) {
      return;
    }
    PendingWrite<T> last = window.numbered.get(window.boundary);
    if (!spare.isClaimed() && (last == null || !last.isOutstanding() || !last.sealsHere)) {
      return;
    }
    fillWindow();
    List<PendingWrite<T>> next = window.after(spare.isClaimed() ? 0 : window.boundary);
    if (!spare.holdsPrefixOf(next)) {
      return;
    }
    if (spare.needsKeepAlive(now)) {
      // The primary answers a repeated frame from its table, and counts it as a use of the lease.
      PendingWrite<T> first = spare.repeatFirst(now);
      actions.add(
          new WriteAction.Send<>(
              spare.primary, frame(first, spare.layout, 0, /* seals= */ false, spare.grant)));
    }
    for (PendingWrite<T> write : next.subList(spare.sent.size(), next.size())) {
      if (write.isOutstanding() || !spare.accepts(write)) {
        return;
      }
      actions.add(
          new WriteAction.Send<>(
              spare.primary,
              frame(write, spare.layout, spare.lastSequence(), /* seals= */ false, spare.grant)));
      spare.add(write, now);
    }
  }

  /**
   * Completes leading requests for a seal or a sync when the chunk is already sealed or there is
   * none.
   */
  private void completeSeals(Optional<ChunkSeal> by, long now) {
    PendingWrite<T> first = window.firstWaiting();
    while (first != null && first.endsWithSeal()) {
      if (!window.queue.remove(first)) {
        window.remove(first);
      }
      timers.deadline.progressed(now);
      complete(first, Optional.empty(), by);
      first = window.firstWaiting();
    }
  }

  void complete(
      PendingWrite<T> write, Optional<AppendResult> result, Optional<ChunkSeal> sealedBy) {

    actions.add(
        new WriteAction.Completed<>(
            write.tag,
            write.endsWithSeal() ? Optional.empty() : result,
            sealedBy.map(by -> new SealedChunk(cursor.layout().handle(), by)),
            write.sendings <= 1));
  }

  /** Whether a queued write fits in the window. */
  private boolean hasRoom() {
    return !window.queue.isEmpty()
        && window.nextSequence < window.floor() + Frame.WINDOW
        && (window.numbered.isEmpty()
            || window.inFlightBytes + window.queue.getFirst().length() <= limits.inFlightBytes());
  }

  private void fillWindow() {
    while (hasRoom()) {
      window.numberNext();
    }
  }

  private void sendUnsent(long now, boolean onlyOutstanding) {
    ServerAddress to = cursor.target;
    if (to == null) {
      cursor.layoutWanted = true;
      return;
    }
    boolean quiet = window.firstOutstanding() == null;
    long after = 0;
    boolean holding = false;
    for (PendingWrite<T> write : window.numbered.values()) {
      if (!write.isOutstanding()
          && (onlyOutstanding || (window.boundary != 0 && write.sequence > window.boundary))) {
        continue;
      }
      // The answer to an earlier write releases those that are held back.
      holding |= after != 0 && !write.isOutstanding() && cursor.exceedsShare(write);
      if (holding && !write.isOutstanding()) {
        continue;
      }
      if (write.needsSending()) {
        if (!write.isOutstanding() && write.cumulative == 0) {
          cursor.place(write, window.following(write));
        }
        send(to, write, after);
        if (quiet) {
          timers.heardAt = now;
          quiet = false;
        }
      }
      after = write.sequence;
    }
  }

  private void send(ServerAddress to, PendingWrite<T> write, long after) {
    write.sent(to);
    write.sendings++;
    actions.add(
        new WriteAction.Send<>(
            to, frame(write, cursor.layout(), after, write.sealsHere, cursor.initialGrant)));
  }

  private Frame frame(
      PendingWrite<T> write,
      ChunkLayout in,
      long after,
      boolean seals,
      Optional<LeaseGrant> grant) {
    return new Frame(
        file,
        in.handle(),
        in.configuration().version(),
        token,
        session,
        write.sequence,
        window.floor(),
        after,
        write.kind,
        0,
        seals,
        write.checksums,
        write.payload,
        grant,
        neededBy(write),
        cursor.unsynced.newestIn(in.handle()));
  }

  /** A record is finished once it is acknowledged, but a part of a stream is not. */
  private Durability neededBy(PendingWrite<T> write) {
    if (durability != Durability.ON_CLOSE) {
      return Durability.REPLICATED;
    }
    return write.stream == null || write.onlySyncs ? Durability.SYNCED : Durability.ON_CLOSE;
  }

  /** Keeps track of the acknowledged writes that may not be on disk. */
  void acknowledged(PendingWrite<T> write, FrameAnswer.Applied applied) {
    ChunkHandle chunk = cursor.layout().handle();
    var position = new ChunkPosition(applied.version(), applied.serial());
    if (applied.seal().isPresent() || neededBy(write) == Durability.SYNCED) {
      cursor.unsynced.clearThrough(position);
    } else if (write.stream != null && durability != Durability.SYNCED) {
      cursor.unsynced.add(write.stream, chunk, position);
    }
    if (sessionLost || cursor.seal.isPresent()) {
      cursor.unsynced.confirm();
    }
  }

  void wantLayout(long now) {
    cursor.layoutWanted = true;
    if (window.firstWaiting() == null) {
      timers.heardAt = now;
    }
  }

  void reportSilent(ChunkLayout silent, boolean connectionReset) {
    if (limits.writesOn()) {
      actions.add(
          new WriteAction.ReportSilent<>(
              silent.handle(), silent.configuration().version(), connectionReset));
    }
  }

  void failExpired(long now) {
    if (now < timers.deadline.expiresAt()) {
      return;
    }
    for (PendingWrite<T> write : window.all()) {
      if (now >= write.submittedAt + limits.timeoutNanos()) {
        window.fail(write, timeoutFailure(write));
      }
    }
  }

  private LeaseFsException timeoutFailure(PendingWrite<T> write) {
    String waited =
        addAsked
            ? "the master to add a chunk"
            : cursor.chunk == null
                ? "a chunk"
                : cursor.target == null
                    ? "a primary of chunk " + cursor.chunk.handle()
                    : "an answer of "
                        + cursor.target
                        + " for chunk "
                        + cursor.chunk.handle()
                        + " version "
                        + cursor.chunk.configuration().version();
    String message =
        "write to file "
            + file
            + ": waited "
            + limits.timeoutNanos() / 1_000_000
            + " ms for "
            + waited;
    LeaseFsException reason = cursor.resourceFailure;
    if (reason != null && !write.mayBeInFile()) {
      return new LeaseFsException(
          reason.code(), message + ": " + reason.getMessage(), reason.hint(), reason);
    }
    if (write.mayBeInFile()) {
      return outcomeUnknown(message);
    }
    LeaseFsException failure = new LeaseFsException(ErrorCode.TIMED_OUT, message);
    return cursor.chunk == null ? failure : RecoveryHint.addTo(failure, cursor.chunk);
  }

  static LeaseFsException outcomeUnknown(String message) {
    return new LeaseFsException(
        ErrorCode.OUTCOME_UNKNOWN,
        message,
        "it may or may not be in the file: read its end before writing it again");
  }
}
