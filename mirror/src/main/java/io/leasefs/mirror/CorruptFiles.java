package io.leasefs.mirror;

import io.leasefs.common.model.ChunkHandle;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The files that a standby has lost to corruption, each with a chunk that had no intact replica. A
 * chunkserver that restarts reports a corrupt replica as intact until it reads the bad block again,
 * so the leader's word does not end such a loss: it lasts while the file has that chunk.
 * Thread-safe.
 */
final class CorruptFiles {
  // Guarded by this. Paths are relative to the mirrored directory.
  private final Map<String, ChunkHandle> chunks = new TreeMap<>();

  synchronized void add(String path, ChunkHandle chunk) {
    if (chunks.size() < UnreadableFiles.MAX_FILES || chunks.containsKey(path)) {
      chunks.put(path, chunk);
    }
  }

  /** Returns a copy, in the order of the paths. */
  synchronized Map<String, ChunkHandle> all() {
    return new TreeMap<>(chunks);
  }

  /** Call it once a round is logged, with the files that the standby cannot read in that round. */
  synchronized void keepOnly(Collection<String> paths) {
    chunks.keySet().retainAll(Set.copyOf(paths));
  }
}
