package io.leasefs.master.cache;

import com.google.common.collect.Iterables;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.cache.lease.CacheLeaseTable;
import io.leasefs.master.state.StateView;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The write sets of operations that are waiting or not yet applied. Nothing they may reach is
 * leased, so readers cannot starve a writer.
 */
final class PendingWrites {
  /** With more files being moved, any directory counts as affected; with more ids, any path. */
  private static final int MAX_MOVES_CHECKED = 256;

  private final NavigableMap<String, Integer> paths = new TreeMap<>();
  private final NavigableMap<String, Integer> required = new TreeMap<>();
  private final Map<FilePath, Integer> anchored = new HashMap<>();
  private final Map<FileId, Integer> files = new HashMap<>();
  private final Map<FileId, Integer> moved = new HashMap<>();

  /**
   * Where the ids lead in one state. A listing asks about a thousand paths in the same state.
   *
   * @param losingEntries the directories of the files that are being moved
   */
  private record Resolved(
      long ordinal, NavigableMap<String, Integer> anchored, Set<FilePath> losingEntries) {}

  private @Nullable Resolved resolved;

  void add(WriteSet write) {
    count(write, 1);
  }

  void remove(WriteSet write) {
    count(write, -1);
  }

  boolean mayChange(StateView view, FilePath path, Optional<FileStatus> status) {
    return overlaps(paths, path)
        || reachedById(view, path)
        || status
            .filter(
                found -> found.folder() ? losesEntry(view, path) : files.containsKey(found.id()))
            .isPresent();
  }

  /** Whether anything at or below a directory may change or be read, or the directory may move. */
  boolean mayChangeWithin(StateView view, FilePath directory) {
    return mayChange(view, directory, Optional.empty())
        || overlaps(required, directory)
        || files.size() + moved.size() > MAX_MOVES_CHECKED
        || Stream.concat(files.keySet().stream(), moved.keySet().stream())
            .flatMap(file -> view.path(file).stream())
            .anyMatch(path -> path.isWithin(directory));
  }

  private boolean reachedById(StateView view, FilePath path) {
    return anchored.size() > MAX_MOVES_CHECKED
        || (!anchored.isEmpty() && overlaps(resolve(view).anchored(), path));
  }

  /** Whether one of these paths is at, above or below the other. */
  private static boolean overlaps(NavigableMap<String, Integer> paths, FilePath path) {
    if (paths.isEmpty()) {
      return false;
    }
    FilePath above = path;
    while (!above.isRoot() && !paths.containsKey(above.text())) {
      above = above.parent();
    }
    return paths.containsKey(above.text()) || !CacheLeaseTable.below(paths, path).isEmpty();
  }

  /**
   * Where a path by id leads now. If that path would be too long, the operation will be rejected.
   */
  static FilePath leadsTo(StateView view, FilePath named) {
    try {
      return view.canonical(named);
    } catch (LeaseFsException tooLong) {
      return named;
    }
  }

  private boolean losesEntry(StateView view, FilePath directory) {
    return moved.size() > MAX_MOVES_CHECKED
        || (!moved.isEmpty() && resolve(view).losingEntries().contains(directory));
  }

  private Resolved resolve(StateView view) {
    if (resolved == null || resolved.ordinal() != view.lastApplied()) {
      NavigableMap<String, Integer> reached = new TreeMap<>();
      for (FilePath named : Iterables.limit(anchored.keySet(), MAX_MOVES_CHECKED)) {
        count(reached, leadsTo(view, named).text(), 1);
      }
      Set<FilePath> parents = new HashSet<>();
      for (FileId file : Iterables.limit(moved.keySet(), MAX_MOVES_CHECKED)) {
        view.path(file).ifPresent(path -> parents.add(path.parent()));
      }
      resolved = new Resolved(view.lastApplied(), reached, parents);
    }
    return resolved;
  }

  private void count(WriteSet write, int sign) {
    resolved = null;
    write.paths.forEach(path -> count(paths, path.text(), sign));
    write.required.forEach(path -> count(required, path.text(), sign));
    write.anchored.forEach(path -> count(anchored, path, sign));
    write.files.forEach(file -> count(files, file, sign));
    write.moved.forEach(file -> count(moved, file, sign));
  }

  private static <K> void count(Map<K, Integer> counts, K key, int sign) {
    counts.merge(key, sign, (a, b) -> a + b == 0 ? null : a + b);
  }
}
