package io.leasefs.chunkserver.replica;

import io.leasefs.chunkserver.replica.ReplicaImage.Result;
import io.leasefs.chunkserver.replica.ReplicaImage.SealPoint;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.FrameAnswer.Refused;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkSpec;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Validates clients' write requests (frames), and answers those for a sealed chunk, which needs no
 * primary.
 */
final class FrameChecks {
  private FrameChecks() {}

  /** Returns why the frame is invalid regardless of the chunk's state, or null if it is valid. */
  static @Nullable String validate(ChunkSpec granted, Frame frame) {
    // Concat moves chunks between files, so only the lease grant knows the chunk's current file.
    if (!frame.file().equals(granted.file())) {
      return "chunk " + frame.chunk() + " does not belong to file " + frame.file();
    }
    return validate(frame);
  }

  private static @Nullable String validate(Frame frame) {
    if (frame.session().value() == 0 || frame.sequence() < 1) {
      return "a frame needs a session and a sequence from 1";
    }
    if (frame.floor() > frame.sequence()
        || frame.sequence() >= frame.floor() + Frame.WINDOW
        || frame.payload().remaining() > Frame.MAX_PAYLOAD) {
      return "sequence " + frame.sequence() + " or payload outside the window";
    }
    return switch (frame.kind()) {
      case WRITE, APPEND, TRUNCATE, SEAL -> null;
      case ABORT -> frame.offset() < frame.floor() ? "abort below the floor" : null;
      case DEAD, FORGET, VERSION_START -> "not a client's mutation: " + frame.kind();
    };
  }

  /**
   * Whether the frame leaves the length unchanged, as required in a chunk that is not its file's
   * last.
   */
  static boolean keepsLength(Frame frame, long length) {
    return switch (frame.kind()) {
      case WRITE -> frame.offset() <= length - frame.payload().remaining();
      case APPEND, TRUNCATE -> false;
      case SEAL, ABORT, DEAD, FORGET, VERSION_START -> true;
    };
  }

  /** Whether the frame is a retry of the one that produced this result. */
  static boolean sameFrame(Result known, Frame frame) {
    if (frame.pads()) {
      return known.kind() == frame.kind()
          && known.payloadChecksum() == Crc32c.ofZeros(known.payloadBytes());
    }
    int length = frame.payload().remaining();
    return known.kind() == frame.kind()
        && known.payloadBytes() == length
        && known.payloadChecksum() == frame.checksums().combined(length, Frame.PIECE);
  }

  /** The sequence number that the frame refers to. For an ABORT, that of the write to abort. */
  static long sequenceOf(Frame frame) {
    return frame.kind() == MutationKind.ABORT ? frame.offset() : frame.sequence();
  }

  /**
   * Answers a frame for a sealed chunk. Any member can do so without a lease, because the
   * deduplication table no longer changes. The seal must be committed and its checksum known.
   */
  static FrameAnswer answerSealed(ChunkLog log, Frame frame, SealPoint seal) {
    if (frame.token() < log.fence()) {
      return new Refused(ErrorCode.FENCED, "a newer token is in force: " + log.fence());
    }
    DedupTable table = log.table();
    if (table.forgotten(frame.session())) {
      return new Refused(ErrorCode.OUTCOME_UNKNOWN, "the session is forgotten");
    }
    String error = validate(frame);
    if (error != null) {
      return new Refused(ErrorCode.INVALID_ARGUMENT, error);
    }
    boolean abort = frame.kind() == MutationKind.ABORT;
    Result known = table.find(frame.session(), sequenceOf(frame));
    if (known != null) {
      return !abort && known.applied() && !sameFrame(known, frame)
          ? new Refused(
              ErrorCode.INVALID_ARGUMENT,
              "sequence " + frame.sequence() + ErrorReason.SEQUENCE_REUSED.text())
          : Waiters.answerOf(known, seal).orElseThrow();
    }
    if (sequenceOf(frame) < table.floor(frame.session())) {
      return new FrameAnswer.Expired();
    }
    Optional<FrameAnswer> full =
        seal.seal().map(whole -> new FrameAnswer.ChunkFull(log.version(), whole));
    return abort ? new FrameAnswer.NotApplied() : full.orElseThrow();
  }
}
