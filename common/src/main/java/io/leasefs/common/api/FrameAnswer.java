package io.leasefs.common.api;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.ChunkSeal;
import java.util.Optional;

/**
 * The answer to a frame. {@link Applied}, {@link NotApplied} and {@link ChunkFull} are final. Any
 * other answer means that the outcome is still unknown or that the same frame must be resent.
 */
public sealed interface FrameAnswer {
  /** Every member has applied the frame. {@code seal} is present if the frame sealed the chunk. */
  record Applied(long offset, long version, long serial, Optional<ChunkSeal> seal)
      implements FrameAnswer {}

  /** The frame was not applied and never will be. */
  record NotApplied() implements FrameAnswer {}

  /**
   * The frame was not applied because the chunk's seal is committed. The file continues in the next
   * chunk.
   */
  record ChunkFull(long version, ChunkSeal seal) implements FrameAnswer {}

  /** The frame was ignored because the sequence named by {@code after} has not arrived. */
  record OutOfOrder() implements FrameAnswer {}

  /** The frame was ignored because its sequence is below the floor. Its outcome is unknown. */
  record Expired() implements FrameAnswer {}

  /**
   * The outcome is unknown. The code is NOT_PRIMARY or STALE_VERSION (fetch the layout), FENCED,
   * INVALID_ARGUMENT, CORRUPT (payload does not match its checksum), NO_SPACE, BUSY,
   * UNKNOWN_SESSION.
   */
  record Refused(ErrorCode code, String message, ErrorReason reason) implements FrameAnswer {
    public Refused(ErrorCode code, String message) {
      this(code, message, ErrorReason.decode(code, message));
    }
  }
}
