package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.cluster.ChunkSet;
import java.util.ArrayList;
import java.util.List;

/** A set of chunks that are visited in rotation. */
final class ChunkRotation {
  final ChunkSet chunks = new ChunkSet();
  private ChunkHandle cursor = ChunkScans.START;

  /** The chunks whose turn is next, each at most once. */
  List<ChunkHandle> next(int limit) {
    List<ChunkHandle> found = new ArrayList<>();
    while (found.size() < Math.min(limit, chunks.size())) {
      ChunkHandle next = chunks.higher(cursor);
      cursor = next != null ? next : chunks.first();
      found.add(cursor);
    }
    return found;
  }
}
