package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.NameOrder;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Iterates over one directory in S3's order, in which a subdirectory sorts as its name and a slash.
 *
 * <p>The master lists {@code a, a.b, a0}; if {@code a} is a directory, S3 lists {@code a.b, a/,
 * a0}. So a subdirectory is held back until the names pass its key. Each held name is a prefix of
 * the next, which makes them a short stack. For the same reason a cursor can start anywhere after a
 * few lookups, whatever the size of the directory.
 */
final class DirectoryCursor {
  private static final int MAX_PAGE = 1002;

  /** No valid name sorts between this and {@link SnapshotApi#DIRECTORY_NAME}. */
  private static final String BEFORE_SNAPSHOTS =
      ".snapshos"
          + Character.toString(Character.MAX_CODE_POINT).repeat(FilePath.MAX_NAME_BYTES / 4);

  private final LeaseFs fs;
  private final String path;
  private final Deque<FileStatus> held = new ArrayDeque<>();
  private final Deque<FileStatus> fetched = new ArrayDeque<>();
  private int pageSize;
  private String after;
  private boolean exhausted;

  /**
   * Starts after a position, or at the subdirectory that it names.
   *
   * @param position a name, a name and a slash, or empty
   * @param expected how many entries the caller is likely to take
   */
  DirectoryCursor(LeaseFs fs, String path, String position, int expected) {
    this.fs = fs;
    this.path = path;
    this.after = position;
    this.pageSize = Math.min(expected + 1, MAX_PAGE);
    for (int end = 1; end <= Math.min(position.length(), FilePath.MAX_NAME_BYTES); end++) {
      if (end == position.length() ? !position.endsWith("/") : position.charAt(end) <= '/') {
        holdIfDirectory(position.substring(0, end));
      }
    }
  }

  private void holdIfDirectory(String name) {
    if (ObjectKey.problem(name).isEmpty()) {
      Lookups.find(fs, path + "/" + name)
          .filter(FileStatus::isDirectory)
          .filter(this::isEntry)
          .ifPresent(held::push);
    }
  }

  /** The directory of snapshots can be looked up but is not listed, unlike an ordinary namesake. */
  private boolean isEntry(FileStatus directory) {
    return !directory.path().name().equals(SnapshotApi.DIRECTORY_NAME)
        || Lookups.ifPresent(() -> fs.list(path, BEFORE_SNAPSHOTS, 1)).orElse(List.of()).stream()
            .anyMatch(entry -> entry.id().equals(directory.id()));
  }

  static String sortKey(FileStatus entry) {
    return entry.path().name() + (entry.isDirectory() ? "/" : "");
  }

  Optional<FileStatus> next() {
    while (true) {
      while (fetched.isEmpty() && !exhausted) {
        fetch();
      }
      FileStatus entry = fetched.peek();
      if (entry == null
          || (!held.isEmpty()
              && NameOrder.compare(sortKey(held.getFirst()), entry.path().name()) < 0)) {
        return Optional.ofNullable(held.poll());
      }
      if (!entry.isDirectory()) {
        return Optional.of(fetched.remove());
      }
      held.push(fetched.remove());
    }
  }

  private void fetch() {
    List<FileStatus> page =
        Lookups.ifPresent(() -> fs.list(path, after, pageSize)).orElse(List.of());
    exhausted = page.size() < pageSize;
    pageSize = Math.min(2 * pageSize, MAX_PAGE);
    for (FileStatus entry : page) {
      String name = entry.path().name();
      boolean staging = StagingName.isStaging(entry);
      after = staging && NameOrder.compare(name, StagingName.END) < 0 ? StagingName.END : name;
      // Listing a file returns the file itself.
      if (!staging && !entry.path().text().equals(path)) {
        fetched.add(entry);
      }
    }
  }
}
