package io.leasefs.simulator.rules;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.namespace.FileEntry;
import java.util.List;
import java.util.OptionalLong;

/**
 * Knows where a default read may end too early (I8). After an early seal, the old primary serves
 * readers with an older layout until its lease ends (protocol section 4).
 */
public final class EarlySeals {
  private final ClusterView cluster;

  EarlySeals(ClusterView cluster) {
    this.cluster = cluster;
  }

  /** The offset of the file's first chunk that may seem too short now, if there is one. */
  public OptionalLong firstOffset(FilePath path) {
    return cluster.isNewest()
        ? cluster.newestLog().read(view -> firstOffset(view, path))
        : OptionalLong.of(0);
  }

  private static OptionalLong firstOffset(StateView view, FilePath path) {
    List<ChunkHandle> chunks =
        view.exists(path)
            ? view.file(view.lookUp(path)).map(FileEntry::chunks).orElse(List.of())
            : List.of();
    long offset = 0;
    for (ChunkHandle chunk : chunks) {
      ChunkEntry entry = view.chunk(chunk).orElseThrow();
      if (entry.lease().isPresent() && (entry.isSealed() || entry.pending().isPresent())) {
        return OptionalLong.of(offset);
      }
      offset += entry.loggedLength().orElse(0);
    }
    return OptionalLong.empty();
  }
}
