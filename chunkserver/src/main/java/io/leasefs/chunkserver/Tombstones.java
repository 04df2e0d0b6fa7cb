package io.leasefs.chunkserver;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.util.LinkedHashMap;

/**
 * The chunks most recently deleted here, which a late message must not create again. Thread-safe.
 */
final class Tombstones {
  private static final int CAPACITY = 65_536;

  /** The highest deleted replica id of each chunk (0 if it had none here), oldest chunk first. */
  private final LinkedHashMap<ChunkHandle, Long> deleted = new LinkedHashMap<>();

  synchronized void add(ChunkHandle chunk, ReplicaId replica) {
    deleted.merge(chunk, replica.value(), Math::max);
    if (deleted.size() > CAPACITY) {
      deleted.pollFirstEntry();
    }
  }

  synchronized boolean contains(ChunkHandle chunk) {
    return deleted.containsKey(chunk);
  }

  /** Whether this replica or a later one was deleted. Recreating it would lose its promises. */
  synchronized boolean covers(ChunkHandle chunk, ReplicaId replica) {
    return deleted.getOrDefault(chunk, 0L) >= replica.value();
  }
}
