package io.leasefs.simulator.mirror;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.simulator.workload.TreeImage;
import io.leasefs.simulator.workload.TreeImage.Bytes;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * A directory tree with the chunks of its files, read from a master's state.
 *
 * @param entries by their paths below the root, which has the empty path; parents come first
 */
record StoredTree(Map<String, Entry> entries) {
  static final StoredTree EMPTY = new StoredTree(Map.of());

  /**
   * A file, link or directory.
   *
   * @param chunks without holes
   * @param bytes empty while a chunk is open
   */
  record Entry(FileStatus status, List<ChunkEntry> chunks, Optional<Bytes> bytes) {
    boolean hasChunk(Predicate<ChunkHandle> test) {
      return chunks.stream().map(ChunkEntry::handle).anyMatch(test);
    }

    List<ChunkHandle> handles() {
      return chunks.stream().map(ChunkEntry::handle).toList();
    }
  }

  static StoredTree of(StateView view, FilePath root) {
    return of(view, root, _ -> true);
  }

  /** Leaves out what lies below the directories whose paths fail the test. */
  static StoredTree of(StateView view, FilePath root, Predicate<String> enters) {
    StoredTree tree = new StoredTree(new LinkedHashMap<>());
    tree.add(view, "", view.stat(root), enters);
    return tree;
  }

  /** The paths of the files that have such a chunk. */
  List<String> filesWith(Predicate<ChunkHandle> test) {
    return entries.entrySet().stream()
        .filter(named -> named.getValue().hasChunk(test))
        .map(Map.Entry::getKey)
        .toList();
  }

  /** Leaves out the files that have exactly the chunks of a file of the other tree. */
  StoredTree withoutFilesOf(StoredTree other) {
    Set<List<ChunkHandle>> known =
        other.entries.values().stream().map(Entry::handles).collect(Collectors.toSet());
    Map<String, Entry> rest = new LinkedHashMap<>(entries);
    rest.values().removeIf(entry -> !entry.chunks.isEmpty() && known.contains(entry.handles()));
    return new StoredTree(rest);
  }

  Optional<Entry> find(String path) {
    return Optional.ofNullable(entries.get(path));
  }

  private void add(StateView view, String path, FileStatus status, Predicate<String> enters) {
    entries.put(path, entry(view, status));
    if (status.isDirectory() && enters.test(path)) {
      for (FileStatus child : view.list(status.path(), "", Integer.MAX_VALUE)) {
        add(view, path + "/" + child.path().name(), child, enters);
      }
    }
  }

  private static Entry entry(StateView view, FileStatus status) {
    List<ChunkEntry> chunks =
        view.file(status.id()).map(FileEntry::chunks).orElse(List.of()).stream()
            .filter(handle -> !handle.isHole())
            .map(handle -> view.chunk(handle).orElseThrow())
            .toList();
    return new Entry(status, chunks, TreeImage.bytesOf(view, status));
  }
}
