package io.leasefs.common.api;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/** The messages with which a client reads the present and former versions of a path. */
@Internal
public final class Versions {
  /** The most chunks that the copies of one batch may share, unless it has only one copy. */
  public static final int MAX_BATCH_CHUNKS = 10_000;

  private Versions() {}

  /** What a query lists. */
  @Internal
  public enum Listing {
    /** The path as it is now. */
    CURRENT,
    /** The path in each snapshot of itself or of an ancestor, even if the snapshot lacks it. */
    SNAPSHOTS,
    /** The path in each trash entry of itself or of an ancestor, even if the entry lacks it. */
    TRASH,
    /** The trash entries below the path. */
    TRASH_BELOW,
    /** The entries of the directory at the path. */
    CHILDREN,
    /** Each name that one of the files has now, in the tree or in the trash. */
    NAMES
  }

  /**
   * A request for one page.
   *
   * @param entry for {@link Listing#CHILDREN}, the trash entry that has the directory, or 0
   * @param cursor empty for the first page
   * @param files for {@link Listing#NAMES}, at most {@link Changes#MAX_IDS} files and directories.
   *     The caller then knows the names in {@code path}, even if it may not list them.
   */
  @Internal
  public record Query(
      Listing listing, FilePath path, long entry, String cursor, List<FileId> files) {
    public Query {
      files = List.copyOf(files);
    }

    public Query(Listing listing, FilePath path, long entry, String cursor) {
      this(listing, path, entry, cursor, List.of());
    }
  }

  /**
   * A tree that holds versions: a trash entry, a snapshot, or {@link #LIVE}.
   *
   * @param entry the ordinal of a trash entry, or 0
   * @param root the path of the snapshot, or that from which the trash entry was removed
   * @param untilMillis the time of the removal or of the snapshot
   * @param own whether the caller made the removal, or is an administrator
   * @param kept whether the entry is an old version in a versioned bucket, which never expires
   */
  @Internal
  public record Store(
      long entry, FilePath root, long untilMillis, boolean expendable, boolean own, boolean kept) {
    public static final Store LIVE =
        new Store(0, FilePath.ROOT, Long.MAX_VALUE, false, false, /* kept= */ false);

    public boolean isTrash() {
      return entry != 0;
    }

    public boolean isLive() {
      return untilMillis == Long.MAX_VALUE;
    }

    public boolean isSnapshot() {
      return !isTrash() && !isLive();
    }
  }

  /**
   * A file or directory in a store. The path of its status names it there.
   *
   * @param sinceMillis when it was last changed or renamed
   * @param contentKey equal for files that share all their chunks
   * @param linked whether it is a file with other names, including deleted ones
   * @param hasSettings whether it is a directory with a quota, erasure coding policy or schedule
   * @param treeBytes the length of all its files, if it is a whole trash entry that is {@link
   *     Store#own}; otherwise 0
   * @param treeEntries likewise, the number of its files and directories, including itself
   * @param evictedMillis for a directory that the caller may list, the time of the last removal
   *     below it whose trash entry has been evicted; otherwise 0
   * @param parent in a listing of {@link Listing#NAMES}, the id of the directory that it is in or
   *     was removed from; otherwise {@link #NO_PARENT}
   * @param guard for a whole trash entry, the highest present directory on its path that keeps out
   *     all users whom its former ancestors kept out, if one is known
   */
  @Internal
  public record Node(
      FileStatus status,
      long sinceMillis,
      long contentKey,
      boolean linked,
      boolean hasSnapshots,
      boolean hasSettings,
      long treeBytes,
      long treeEntries,
      long evictedMillis,
      long parent,
      Optional<FilePath> guard) {
    public static final long NO_PARENT = -1;
  }

  /** What a store has at a path. A listing of children leaves the store to the caller. */
  @Internal
  public record Item(Store store, Optional<Node> node) {}

  /** A part of a listing. Even an empty one may have a successor. */
  @Internal
  public record Page(List<Item> items, Optional<String> next) {
    public Page {
      items = List.copyOf(items);
    }
  }
}
