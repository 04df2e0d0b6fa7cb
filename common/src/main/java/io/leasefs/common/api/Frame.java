package io.leasefs.common.api;

import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * One atomic mutation, as a client sends it to a primary.
 *
 * <p>Sequence, floor and after count per (session, file).
 *
 * @param file the file's id
 * @param chunk the chunk
 * @param version the configuration the client believes active
 * @param token the client's fencing token; 0 = none
 * @param session the client's session
 * @param sequence uniquely identifies the mutation
 * @param floor lowest sequence whose answer the client still awaits
 * @param after the sequence it must follow in this chunk; 0 = none
 * @param kind WRITE, APPEND, TRUNCATE, SEAL or ABORT
 * @param offset for WRITE and TRUNCATE, the offset in the chunk; for ABORT, the sequence to abort;
 *     otherwise 0
 * @param seals whether this frame also seals the chunk
 * @param checksums CRC32C of each 64 KiB piece, counted from the payload's start
 * @param payload 0 to 1 MiB; shared, so readers must duplicate the buffer
 * @param birth a copy of the primary's lease grant, on the first frame of a new chunk
 * @param durability what the frame needs beyond the chunk's own durability. SYNCED has the chunk
 *     fsynced before the answer. It and ON_CLOSE also have the chunk's seal fsynced.
 * @param follows an acknowledged write of this client that may not be on disk. The frame is refused
 *     if the chunk has lost that write.
 */
public record Frame(
    FileId file,
    ChunkHandle chunk,
    long version,
    long token,
    SessionId session,
    long sequence,
    long floor,
    long after,
    MutationKind kind,
    long offset,
    boolean seals,
    Checksums checksums,
    ByteBuffer payload,
    Optional<LeaseGrant> birth,
    Durability durability,
    ChunkPosition follows) {
  /** A frame that needs no fsync, and depends on no earlier write. */
  public Frame(
      FileId file,
      ChunkHandle chunk,
      long version,
      long token,
      SessionId session,
      long sequence,
      long floor,
      long after,
      MutationKind kind,
      long offset,
      boolean seals,
      Checksums checksums,
      ByteBuffer payload,
      Optional<LeaseGrant> birth) {
    this(
        file,
        chunk,
        version,
        token,
        session,
        sequence,
        floor,
        after,
        kind,
        offset,
        seals,
        checksums,
        payload,
        birth,
        Durability.REPLICATED,
        ChunkPosition.NONE);
  }

  /** The maximum payload of a frame, and therefore the maximum size of a record. */
  public static final int MAX_PAYLOAD = 1 << 20;

  /** The payload bytes that one checksum covers. */
  public static final int PIECE = 1 << 16;

  /** A frame at or above {@code floor + WINDOW} waits at the client. */
  public static final int WINDOW = 64;

  /** Whether this is a WRITE without payload, which pads the chunk with zeros up to its offset. */
  public boolean pads() {
    return kind == MutationKind.WRITE && !payload.hasRemaining();
  }

  /** Returns this frame with the same bytes in another buffer. */
  public Frame withPayload(ByteBuffer copy) {
    return new Frame(
        file,
        chunk,
        version,
        token,
        session,
        sequence,
        floor,
        after,
        kind,
        offset,
        seals,
        checksums,
        copy,
        birth,
        durability,
        follows);
  }
}
