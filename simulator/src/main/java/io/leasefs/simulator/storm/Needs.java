package io.leasefs.simulator.storm;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What the files need of each chunk. It is found by listing the directories, their snapshots and
 * the trash, and so does not depend on the master's references from chunks to files.
 */
final class Needs {
  /**
   * What all files of one chunk ask for.
   *
   * @param replication the highest replication factor
   * @param inCoded whether one of them is visible below {@link StormFiles#CODED}
   * @param writable whether one of them is neither in a snapshot nor in the trash
   */
  record Need(int replication, boolean inCoded, boolean writable) {
    Need and(Need other) {
      return new Need(
          Math.max(replication, other.replication),
          inCoded || other.inCoded,
          writable || other.writable);
    }
  }

  private static final int ALL = 1_000;

  private final Map<ChunkHandle, Need> byChunk = new HashMap<>();

  Needs(StateView view) {
    for (FilePath directory : StormFiles.DIRECTORIES) {
      boolean coded = directory.equals(StormFiles.CODED);
      list(view, directory).forEach(file -> add(view, file.id(), coded, /* writable= */ true));
      for (FilePath snapshot : snapshots(view, directory)) {
        list(view, snapshot).forEach(file -> add(view, file.id(), coded, /* writable= */ false));
      }
    }
    view.trash(Optional.empty())
        .forEach(file -> add(view, file.id(), /* inCoded= */ false, /* writable= */ false));
  }

  static List<FilePath> snapshots(StateView view, FilePath directory) {
    return list(view, directory.child(SnapshotApi.DIRECTORY_NAME)).stream()
        .map(FileStatus::path)
        .toList();
  }

  private static List<FileStatus> list(StateView view, FilePath directory) {
    return view.exists(directory) ? view.list(directory, "", ALL) : List.of();
  }

  private void add(StateView view, FileId id, boolean inCoded, boolean writable) {
    view.file(id)
        .ifPresent(file -> {
          Need need = new Need(file.replication(), inCoded, writable);
          file.chunks().stream()
              .filter(chunk -> !chunk.isHole())
              .forEach(chunk -> byChunk.merge(chunk, need, Need::and));
        });
  }

  /** Empty if no file has the chunk. */
  Optional<Need> of(ChunkHandle chunk) {
    return Optional.ofNullable(byChunk.get(chunk));
  }
}
