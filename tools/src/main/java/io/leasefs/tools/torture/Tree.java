package io.leasefs.tools.torture;

import com.google.common.collect.ImmutableSortedMap;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Quota;
import java.util.HashMap;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * One state of a workload's directory, which has a single subdirectory, {@link #SUBDIRECTORY}.
 *
 * @param files by path relative to the directory
 * @param trash by former path; a workload moves each path to the trash at most once at a time
 * @param quota that of the subdirectory
 * @param snapshots the files of each snapshot, by its name
 */
record Tree(
    SortedMap<String, Content> files,
    SortedMap<String, Content> trash,
    Quota quota,
    Map<String, SortedMap<String, Content>> snapshots) {
  static final String SUBDIRECTORY = "sub";
  static final Tree EMPTY = new Tree(new TreeMap<>(), new TreeMap<>(), Quota.NONE, Map.of());

  Tree {
    files = ImmutableSortedMap.copyOfSorted(files);
    trash = ImmutableSortedMap.copyOfSorted(trash);
    snapshots = Map.copyOf(snapshots);
  }

  static boolean isInSubdirectory(String name) {
    return name.startsWith(SUBDIRECTORY + "/");
  }

  Tree with(String name, Content content) {
    SortedMap<String, Content> changed = new TreeMap<>(files);
    changed.put(name, content);
    return withFiles(changed);
  }

  Tree without(String name) {
    SortedMap<String, Content> changed = new TreeMap<>(files);
    changed.remove(name);
    return withFiles(changed);
  }

  Tree withTrash(SortedMap<String, Content> entries) {
    return new Tree(files, entries, quota, snapshots);
  }

  Tree withFiles(SortedMap<String, Content> changed) {
    return new Tree(changed, trash, quota, snapshots);
  }

  Tree withQuota(Quota changed) {
    return new Tree(files, trash, changed, snapshots);
  }

  /** The files of a snapshot. Throws NOT_FOUND if there is none of this name. */
  SortedMap<String, Content> snapshot(String name) {
    SortedMap<String, Content> saved = snapshots.get(name);
    if (saved == null) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, name);
    }
    return saved;
  }

  /** Throws ALREADY_EXISTS if the name is taken. */
  Tree withSnapshot(String name, SortedMap<String, Content> saved) {
    Map<String, SortedMap<String, Content>> changed = new HashMap<>(snapshots);
    if (changed.put(name, saved) != null) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, name);
    }
    return new Tree(files, trash, quota, changed);
  }

  /** Throws NOT_FOUND if there is no snapshot of this name. */
  Tree withoutSnapshot(String name) {
    Map<String, SortedMap<String, Content>> changed = new HashMap<>(snapshots);
    changed.remove(name, snapshot(name));
    return new Tree(files, trash, quota, changed);
  }

  /** Moves the file to the trash if it exists. */
  Tree moveToTrash(String name) {
    SortedMap<String, Content> entries = new TreeMap<>(trash);
    Content content = files.get(name);
    if (content != null) {
      entries.put(name, content);
    }
    return without(name).withTrash(entries);
  }

  long subdirectoryFiles() {
    return files.keySet().stream().filter(Tree::isInSubdirectory).count();
  }

  long subdirectoryBytes() {
    return subdirectoryBytes(files);
  }

  private static long subdirectoryBytes(Map<String, Content> entries) {
    long bytes = 0;
    for (Map.Entry<String, Content> file : entries.entrySet()) {
      bytes += isInSubdirectory(file.getKey()) ? file.getValue().length() : 0;
    }
    return bytes;
  }

  /** Whether a change from {@code before} adds to a total and leaves it above its limit. */
  boolean exceedsQuotaSince(Tree before) {
    return exceeds(quota.maxBytes(), before.subdirectoryBytes(), subdirectoryBytes())
        || exceeds(quota.maxFiles(), before.subdirectoryFiles(), subdirectoryFiles())
        || exceeds(
            quota.maxRetainedBytes(), subdirectoryBytes(before.trash), subdirectoryBytes(trash));
  }

  private static boolean exceeds(long limit, long before, long after) {
    return limit != Quota.UNLIMITED && after > before && after > limit;
  }
}
