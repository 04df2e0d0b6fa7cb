package io.leasefs.master.replication;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.cluster.ChunkSet;
import java.util.TreeMap;

/** Chunks that need another replica: blocked writes first, then fewest replicas, then oldest. */
final class RepairQueue {
  /** The priority of an open chunk that has too few replicas to be written. */
  static final int WRITES_BLOCKED = 0;

  /** The priority of a chunk that one more failure would destroy. */
  static final int ENDANGERED = 1;

  /** The priority of a chunk that has all its replicas, but on too few racks. */
  static final int MISPLACED = Integer.MAX_VALUE;

  private final TreeMap<Integer, ChunkSet> byPriority = new TreeMap<>();

  /** Adds the chunk or changes its priority; lower numbers go first. */
  void add(ChunkHandle chunk, int priority) {
    remove(chunk);
    byPriority.computeIfAbsent(priority, _ -> new ChunkSet()).add(chunk);
  }

  void remove(ChunkHandle chunk) {
    byPriority.values().removeIf(chunks -> chunks.remove(chunk) && chunks.isEmpty());
  }

  ChunkHandle removeFirst() {
    ChunkHandle chunk = byPriority.firstEntry().getValue().first();
    remove(chunk);
    return chunk;
  }

  /** Moves up to {@code count} of the most urgent chunks to another queue. */
  void moveTo(RepairQueue other, int count) {
    for (int i = 0; i < count && !isEmpty(); i++) {
      int priority = byPriority.firstKey();
      other.add(removeFirst(), priority);
    }
  }

  /** Whether the first chunk is endangered or blocks writes. */
  boolean hasUrgent() {
    return !isEmpty() && byPriority.firstKey() <= ENDANGERED;
  }

  boolean isEmpty() {
    return byPriority.isEmpty();
  }
}
