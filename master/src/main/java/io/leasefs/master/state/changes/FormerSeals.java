package io.leasefs.master.state.changes;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Feature;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.level.LoggedLevel;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Remembers the length and checksum with which each reopened chunk was last sealed. Opening a file
 * often reopens its last chunk, so only a different seal shows that anything was written.
 */
public final class FormerSeals {
  private final NavigableMap<Long, Long> contents = new TreeMap<>();
  private final ChunkTable chunks;
  private final LoggedLevel level;

  FormerSeals(ChunkTable chunks, LoggedLevel level) {
    this.chunks = chunks;
    this.level = level;
  }

  /** Call with the chunk as it was before it was reopened. */
  public void add(ChunkEntry sealed) {
    // A restore can remove a chunk without sealing it.
    if (contents.size() > 2 * chunks.unsealed().size()) {
      contents.keySet().removeIf(chunk -> !chunks.unsealed().contains(new ChunkHandle(chunk)));
    }
    if (level.has(Feature.CHANGE_RECORDS)) {
      sealed.seal().ifPresent(seal -> contents.put(sealed.handle().value(), content(seal)));
    }
  }

  /**
   * Forgets a chunk at its seal. Returns whether it has changed since it was created or reopened.
   */
  public boolean differs(ChunkHandle chunk, ChunkSeal seal) {
    Long former = contents.remove(chunk.value());
    return former == null ? seal.lengthBytes() > 0 : former != content(seal);
  }

  private static long content(ChunkSeal seal) {
    return (seal.lengthBytes() << Integer.SIZE) | Integer.toUnsignedLong(seal.checksum());
  }

  void capture(StateSnapshot snapshot) {
    snapshot.addPairs(contents);
  }

  void read(StateSource source) {
    source.pairs(contents::put);
  }
}
