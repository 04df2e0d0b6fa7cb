package io.leasefs.master.cluster;

import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ChunkHandle;
import org.jspecify.annotations.Nullable;

/** The tolerance of each chunk or stripe, in about four bytes, with counters for the lowest. */
public final class ToleranceTable {
  /** Each figure has four bits. */
  private static final int MAX = 15;

  private final PackedLongMap byChunk = new PackedLongMap(128);

  /** The number of chunks with each packed value. */
  private final long[] counts = new long[256];

  public void put(ChunkHandle chunk, Tolerance tolerance) {
    int packed = (Math.min(MAX, tolerance.servers()) << 4) | Math.min(MAX, tolerance.racks());
    byte[] old = byChunk.get(chunk.value());
    uncount(old);
    counts[packed]++;
    if (old == null || old[0] != (byte) packed) {
      byChunk.put(chunk.value(), new byte[] {(byte) packed});
    }
  }

  public void remove(ChunkHandle chunk) {
    uncount(byChunk.get(chunk.value()));
    byChunk.remove(chunk.value());
  }

  /** The lowest figures among all chunks and the limit. */
  public Tolerance lowest(Tolerance limit) {
    int servers = limit.servers();
    int racks = limit.racks();
    for (int packed = 0; packed < counts.length; packed++) {
      if (counts[packed] > 0) {
        servers = Math.min(servers, packed >> 4);
        racks = Math.min(racks, packed & MAX);
      }
    }
    return new Tolerance(servers, racks);
  }

  long heapBytes() {
    return byChunk.heapBytes();
  }

  private void uncount(byte @Nullable [] value) {
    if (value != null) {
      counts[Byte.toUnsignedInt(value[0])]--;
    }
  }
}
