package io.leasefs.client.blocking;

import com.google.common.collect.Lists;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;

/**
 * Empties a directory in parts. In a versioned bucket every file becomes a version, so the master
 * refuses to delete a large tree in one step. Blocks.
 */
public final class TreeDeletion {
  private final MasterCalls masters;
  private final PathChange.Delete delete;

  /**
   * @param delete the recursive deletion that the master has refused with TREE_TOO_LARGE
   */
  public TreeDeletion(MasterCalls masters, PathChange.Delete delete) {
    this.masters = masters;
    this.delete = delete;
  }

  /** Deletes the directory's entries, in one pass, and stops after the first batch that fails. */
  public void empty(FilePath directory) {
    for (List<FileStatus> page = list(directory, "");
        !page.isEmpty();
        page = list(directory, page.get(page.size() - 1).path().name())) {
      List<FilePath> leaves = new ArrayList<>();
      for (FileStatus entry : page) {
        FilePath path = directory.child(entry.path().name());
        // Each tree has its own batch, which bounds the work of one log entry.
        if (entry.isDirectory() && entry.chunkCount() > 0) {
          deleteAll(List.of(path));
        } else {
          leaves.add(path);
        }
      }
      int longest = directory.text().length() + 1 + FilePath.MAX_NAME_BYTES;
      Lists.partition(leaves, SmallFiles.MAX_BATCH_PATH_CHARS / longest).forEach(this::deleteAll);
    }
  }

  private List<FileStatus> list(FilePath directory, String after) {
    List<FileStatus> page =
        Tolerated.get(
                () ->
                    masters.ask(
                        "list " + directory,
                        master -> master.list(directory, after, SmallFiles.MAX_BATCH)),
                ErrorCode.NOT_FOUND)
            .orElse(List.of());
    // If a file has taken the directory's place, it lists itself.
    return page.size() == 1 && page.get(0).path().equals(directory) ? List.of() : page;
  }

  private void deleteAll(List<FilePath> paths) {
    List<SmallFiles.Outcome> outcomes = send(paths);
    for (int i = 0; i < paths.size(); i++) {
      SmallFiles.Outcome outcome = outcomes.get(i);
      if (outcome instanceof SmallFiles.Failed failure
          && failure.reason() == ErrorReason.TREE_TOO_LARGE) {
        empty(paths.get(i));
        outcome = send(List.of(paths.get(i))).get(0);
      }
      if (outcome instanceof SmallFiles.Failed failure && failure.code() != ErrorCode.NOT_FOUND) {
        throw failure.toException();
      }
    }
  }

  private List<SmallFiles.Outcome> send(List<FilePath> paths) {
    var changes = paths.stream().<SmallFiles.Change>map(delete::at).toList();
    var batch = SmallFiles.Batch.of(changes);
    return Waits.change(masters.router().writeFiles("delete " + paths.get(0), batch)).outcomes();
  }
}
