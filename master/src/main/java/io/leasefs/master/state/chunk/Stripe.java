package io.leasefs.master.state.chunk;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FileId;
import java.util.List;

/**
 * Sealed chunks and their parity (protocol, section 17).
 *
 * @param members the data chunks, then the parity chunks
 * @param dataBytes the total length of the data chunks
 * @param longestBytes the length of the longest data chunk, and so of each parity chunk
 * @param dissolving whether its data is being replicated again, so that it can be removed
 */
public record Stripe(
    ErasureScheme scheme,
    List<ChunkHandle> members,
    long dataBytes,
    long longestBytes,
    boolean dissolving) {
  /** The position of a chunk that only a stripe keeps: parity, or data that has left all files. */
  public static final ChunkReference NO_FILE = new ChunkReference(new FileId(0), 0);

  public Stripe {
    members = List.copyOf(members);
  }

  /** Describes a parity chunk. */
  public static ChunkSpec paritySpec(ChunkHandle handle, long lengthBytes) {
    return new ChunkSpec(handle, NO_FILE.file(), lengthBytes, Durability.SYNCED);
  }

  /** A stripe is named by its first parity chunk. */
  public ChunkHandle id() {
    return members.get(scheme.data());
  }

  public List<ChunkHandle> data() {
    return members.subList(0, scheme.data());
  }

  public long parityBytes() {
    return scheme.parity() * longestBytes;
  }

  public Stripe asDissolving() {
    return new Stripe(scheme, members, dataBytes, longestBytes, /* dissolving= */ true);
  }
}
