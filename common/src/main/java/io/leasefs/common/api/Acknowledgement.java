package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import java.util.Optional;

/**
 * A success that a chunkserver is about to send, as far as the site leases are concerned.
 *
 * @param writer present for a frame, and empty for a sync
 */
public record Acknowledgement(ChunkHandle chunk, Optional<Writer> writer) {
  /** The sender of a frame. */
  public record Writer(FileId file, SessionId session) {}

  public static Acknowledgement of(Frame frame) {
    return new Acknowledgement(
        frame.chunk(), Optional.of(new Writer(frame.file(), frame.session())));
  }

  public static Acknowledgement ofSync(ChunkHandle chunk) {
    return new Acknowledgement(chunk, Optional.empty());
  }
}
