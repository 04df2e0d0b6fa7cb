package io.leasefs.client.write.append;

import io.leasefs.client.write.frame.WritableChunks;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.AppendResult;
import io.leasefs.common.model.ChunkLayout;
import java.util.Optional;

/** Handles a chunkserver's answer to a frame: completes, retries, moves or fails the write. */
final class FrameAnswerHandler<T> {
  private static final int MAX_CORRUPT = 5;

  private final WriteWindow<T> window;
  private final ChunkCursor<T> cursor;
  private final WriteTimers<T> timers;
  private final WriteSender<T> sender;

  FrameAnswerHandler(
      WriteWindow<T> window, ChunkCursor<T> cursor, WriteTimers<T> timers, WriteSender<T> sender) {
    this.window = window;
    this.cursor = cursor;
    this.timers = timers;
    this.sender = sender;
  }

  void handle(PendingWrite<T> write, FrameAnswer answer, long now) {
    timers.heardAt = now;
    if (WritableChunks.showsChange(answer)) {
      timers.deadline.chunkChanged();
    }
    if (!(answer instanceof FrameAnswer.Applied || answer instanceof FrameAnswer.ChunkFull)) {
      timers.deadline.attemptFailed();
    }

    if (answer instanceof FrameAnswer.Applied applied) {
      applied(write, applied, now);
    } else if (answer instanceof FrameAnswer.NotApplied) {
      cursor.unsynced.confirm();
      write.displace();
      if (cursor.seal.isEmpty()) {
        // The chunk was sealed or the session has ended. The layout shows which.
        cursor.target = null;
        cursor.notAppliedUnexplained = true;
        cursor.layoutTries = Math.max(cursor.layoutTries, 4);
        sender.wantLayout(now);
      }
    } else if (answer instanceof FrameAnswer.ChunkFull full) {
      if (cursor.seal.isEmpty() && full.version() < cursor.layout().configuration().version()) {
        retry(write, now); // The chunk has since been reopened, and the write was sent again.
      } else {
        // The frames that follow a seal can take long to cross a slow link.
        timers.deadline.queued(now);
        write.displace();
        cursor.sealed(full.seal(), full.version());
        cursor.unsynced.confirm();
      }
    } else if (answer instanceof FrameAnswer.Refused refused
        && refused.reason() == ErrorReason.WRITES_LOST) {
      writesLost(refused, now);
    } else if (answer instanceof FrameAnswer.Refused refused) {
      refused(write, refused, now);
    } else {
      outOfOrder(now);
    }
  }

  private void applied(PendingWrite<T> write, FrameAnswer.Applied applied, long now) {
    window.remove(write);
    timers.failures = 0;
    cursor.layoutTries = 0;
    timers.deadline.progressed(now);
    cursor.initialGrant = Optional.empty();
    if (write.kind == MutationKind.APPEND) {
      cursor.appended(write, applied.offset());
    }
    if (applied.seal().isPresent()) {
      cursor.sealed(applied.seal().get(), applied.version());
    } else if (window.boundary == write.sequence) {
      window.boundary = 0;
    }
    sender.acknowledged(write, applied);
    sender.complete(write, Optional.of(resultOf(write, applied)), applied.seal());
  }

  private AppendResult resultOf(PendingWrite<T> write, FrameAnswer.Applied applied) {
    ChunkLayout in = cursor.layout();
    return new AppendResult(
        in.fileOffset() + applied.offset(),
        in.handle(),
        applied.offset(),
        applied.version(),
        applied.serial(),
        write.sequence);
  }

  private void refused(PendingWrite<T> write, FrameAnswer.Refused refused, long now) {
    switch (refused.code()) {
      case NOT_PRIMARY, STALE_VERSION, NOT_FOUND -> {
        if (refused.code() == ErrorCode.NOT_FOUND && write.sendings == 1) {
          write.missedReplica();
        }
        write.resend();
        if (cursor.seal.isPresent()) {
          cursor.nextMember();
          timers.pause(now);
        } else {
          cursor.target = null;
        }
        sender.wantLayout(now);
      }
      case UNKNOWN_SESSION -> {
        sender.sessionLost = true;
        retry(write, now);
      }
      case CORRUPT -> {
        write.corrupt++;
        if (write.corrupt > MAX_CORRUPT) {
          window.fail(write, new LeaseFsException(ErrorCode.CORRUPT, refused.message()));
        } else {
          retry(write, now);
        }
      }
      case NO_SPACE, TOO_FEW_SERVERS, BUSY, NOT_LEADER, STARTING, UNREACHABLE, TIMED_OUT -> {
        cursor.noteRefusal(new LeaseFsException(refused.code(), refused.message()));
        retry(write, now);
        if (refused.code() == ErrorCode.NO_SPACE) {
          sender.wantLayout(now);
        }
      }
      case FENCED -> window.failAll(new LeaseFsException(ErrorCode.FENCED, refused.message()));
      case ALREADY_EXISTS,
          PERMISSION,
          INVALID_PATH,
          INVALID_ARGUMENT,
          RECORD_TOO_LARGE,
          WRONG_CLUSTER,
          OLD_IMAGE,
          NAME_IN_USE,
          QUOTA_EXCEEDED,
          NOT_A_DIRECTORY,
          IS_A_DIRECTORY,
          NOT_EMPTY,
          FILE_IN_USE,
          LOG_SHORT,
          INTERNAL ->
          window.fail(write, new LeaseFsException(refused.code(), refused.message()));
      case OUTCOME_UNKNOWN -> {
        // The chunk has forgotten this session and accepts no more of its writes. A write that was
        // sent before may be in the chunk; one that was sent only once is not.
        sender.sessionLost = true;
        cursor.unsynced.confirm();
        if (write.sendings > 1) {
          window.fail(write, new LeaseFsException(refused.code(), refused.message()));
        } else {
          write.displace();
        }
      }
    }
  }

  /** Ends the streams that have a gap. Other writes continue without the lost ones. */
  private void writesLost(FrameAnswer.Refused refused, long now) {
    var loss = new LeaseFsException(refused.code(), refused.reason(), refused.message());
    cursor.unsynced.streams().forEach(stream -> window.fail(stream, loss));
    cursor.unsynced.clear();
    window.resendOutstanding();
    timers.pause(now);
  }

  /**
   * The outcome is still open: resend the frame after a pause, and those that may not overtake it.
   */
  private void retry(PendingWrite<T> write, long now) {
    write.resend();
    window.after(write.sequence).forEach(PendingWrite::resend);
    timers.pause(now);
  }

  /** The predecessor was refused or lost, so all earlier outstanding writes are resent too. */
  private void outOfOrder(long now) {
    window.resendOutstanding();
    timers.pause(now);
  }
}
