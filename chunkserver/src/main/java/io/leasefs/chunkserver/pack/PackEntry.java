package io.leasefs.chunkserver.pack;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;

/**
 * A sealed replica and the position of its record.
 *
 * @param pack the number of the pack file
 * @param slot the number of the record within the pack, and of its entry in the index file
 * @param offset where the record starts in the pack
 * @param stateBytes the length of the record's state, including the state's checksum
 */
public record PackEntry(SealedSummary summary, int pack, int slot, int offset, int stateBytes) {
  public ChunkHandle handle() {
    return summary.spec().handle();
  }

  long stateOffset() {
    return (long) offset + PackCodec.ENTRY_BYTES;
  }

  int bodyBytes() {
    return stateBytes + summary.packedBytes();
  }

  int recordBytes() {
    return PackCodec.ENTRY_BYTES + bodyBytes() + PackCodec.trailerBytes(summary);
  }

  PackEntry withOrigin(ChunkOrigin origin) {
    return origin.equals(summary.spec().origin())
        ? this
        : new PackEntry(summary.withOrigin(origin), pack, slot, offset, stateBytes);
  }
}
