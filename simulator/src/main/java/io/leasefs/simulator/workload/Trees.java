package io.leasefs.simulator.workload;

import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Walks the namespace for the checks. */
final class Trees {
  private Trees() {}

  /** Everything that listings show below a directory; empty if it does not exist. */
  static List<FileStatus> below(StateView view, FilePath directory) {
    List<FileStatus> found = new ArrayList<>();
    if (view.exists(directory)) {
      for (FileStatus child : view.list(directory, "", Integer.MAX_VALUE)) {
        found.add(child);
        if (child.folder()) {
          found.addAll(below(view, child.path()));
        }
      }
    }
    return found;
  }

  /** A file, or everything below a directory. */
  static List<FileStatus> at(StateView view, FilePath path) {
    return view.exists(path) && !view.stat(path).isDirectory()
        ? List.of(view.stat(path))
        : below(view, path);
  }

  /** Everything that has a path, including the snapshots. */
  static List<FileStatus> everything(StateView view) {
    List<FileStatus> visible = below(view, FilePath.ROOT);
    List<FileStatus> found = new ArrayList<>(visible);
    Stream.concat(
            Stream.of(FilePath.ROOT),
            visible.stream().filter(FileStatus::isDirectory).map(FileStatus::path))
        .forEach(
            directory -> found.addAll(below(view, directory.child(SnapshotApi.DIRECTORY_NAME))));
    return found;
  }

  /** The status as a lookup returns it. */
  static FileStatus withXattrs(StateView view, FileStatus status) {
    return view.access(Optional.empty()).withXattrs(status);
  }

  static boolean isFile(FileStatus entry) {
    return !entry.isDirectory() && !entry.isSymlink();
  }

  /** Whether the path is the root of a snapshot. */
  static boolean isSnapshot(FilePath path) {
    return snapshotOf(path).equals(Optional.of(path));
  }

  static boolean isInScheduledSnapshot(FilePath path) {
    return snapshotOf(path).filter(root -> root.name().startsWith("auto-")).isPresent();
  }

  /** The root of the snapshot that contains the path. */
  static Optional<FilePath> snapshotOf(FilePath path) {
    List<String> names = path.names();
    int end = names.indexOf(SnapshotApi.DIRECTORY_NAME) + 2;
    return end < 2 || end > names.size()
        ? Optional.empty()
        : Optional.of(new FilePath("/" + String.join("/", names.subList(0, end))));
  }

  static List<ChunkHandle> chunks(StateView view, FileStatus entry) {
    return view.file(entry.id()).map(FileEntry::chunks).orElse(List.of());
  }
}
