package io.leasefs.chunkserver;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.util.LinkedHashMap;

/**
 * The chunks whose replicas were most recently deleted here. A late message must not create them
 * again. Thread-safe.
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

  /**
   * Whether this replica or a later one was deleted. It must not be created again, because it would
   * have forgotten which versions it promised to reject.
   */
  synchronized boolean covers(ChunkHandle chunk, ReplicaId replica) {
    return deleted.getOrDefault(chunk, 0L) >= replica.value();
  }
}
