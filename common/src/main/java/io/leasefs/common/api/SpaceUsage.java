package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The messages from which the report on the use of the disks is added up. */
@Internal
public final class SpaceUsage {
  /** The most chunks that a page of the master covers, and that a request may have measured. */
  public static final int PAGE_CHUNKS = 10_000;

  /**
   * The most files, directories and chunks together for which the usage of a tree includes the data
   * that it shares with the trash.
   */
  private static final int MAX_SEARCHED = 2_000;

  private SpaceUsage() {}

  /** Whether the master searches a tree of this size for data that it shares with the trash. */
  public static boolean isSearched(MasterApi.Usage tree) {
    return tree.files() + tree.folders() + tree.chunks() <= MAX_SEARCHED;
  }

  /**
   * Bytes on the disks, with replicas and parity. A chunk that is kept for several reasons counts
   * once, under the first of these.
   *
   * @param open files that are permanently deleted, but that a client still has open
   */
  @Internal
  public record Stored(long files, long snapshots, long trash, long open) {
    public long total() {
      return files + snapshots + trash + open;
    }

    Stored plus(Stored other) {
      return new Stored(
          files + other.files, snapshots + other.snapshots, trash + other.trash, open + other.open);
    }
  }

  /**
   * The bytes that permanently deleting the files, the snapshots, the trash or all three would
   * free. Each leaves out the chunks that anything else contains.
   */
  @Internal
  public record Freed(long files, long snapshots, long trash, long all) {
    Freed plus(Freed other) {
      return new Freed(
          files + other.files, snapshots + other.snapshots, trash + other.trash, all + other.all);
    }
  }

  /** The part of the disks that one directory or owner uses. */
  @Internal
  public record Share(Stored stored, Freed freed) {
    public static final Share NONE = new Share(new Stored(0, 0, 0, 0), new Freed(0, 0, 0, 0));

    public Share plus(Share other) {
      return new Share(stored.plus(other.stored), freed.plus(other.freed));
    }
  }

  /** What the chunkservers store besides the content of files, snapshots and the trash. */
  @Internal
  public enum Overhead {
    CHECKSUMS("checksums and pack indexes"),
    JOURNALS("journals"),
    PACK_GARBAGE("deleted records in packs"),
    ROUNDING("partly used disk blocks"),
    AWAITING_DELETION("replicas that await deletion"),
    INCOMPLETE("unfinished copies and uploads"),
    STRIPE_REMNANTS("deleted data in stripes"),
    QUARANTINE("quarantine"),
    SERVER_FILES("reserves, logs and directories");

    private final String description;

    Overhead(String description) {
      this.description = description;
    }

    public String description() {
      return description;
    }

    /** Its name in JSON and on the wire. */
    public String text() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /**
   * What some replicas of a chunk store together, according to their chunkservers. A disk block
   * that several chunks share counts for the newest of them.
   *
   * @param sharedBytes the part of the bytes that older chunks have too
   * @param sharedWith the oldest of those chunks, or the handle 0
   */
  @Internal
  public record Measured(int replicas, long bytes, long sharedBytes, ChunkHandle sharedWith) {}

  /** A range of a file system's addresses. Its length is 0 if its place is not known exactly. */
  @Internal
  public record Extent(long start, long lengthBytes) {}

  /**
   * Asks the master for one page.
   *
   * @param after the {@link Page#next} of the previous page, or the handle 0
   * @param measured the next chunks that are open or have holes, if the caller knows them
   */
  @Internal
  public record Request(
      FilePath directory, ChunkHandle after, Map<ChunkHandle, Measured> measured) {}

  /**
   * What some chunks store for the entries of a directory that the caller may list.
   *
   * @param directories by the name of a subdirectory; the empty name has the directory's own files
   * @param overhead empty unless an administrator asks about the root
   * @param unmeasuredChunks chunks that are being written, whose newest bytes are missing
   * @param next empty on the last page
   */
  @Internal
  public record Page(
      Share total,
      Map<String, Share> directories,
      Map<String, Share> owners,
      Map<Overhead, Long> overhead,
      long unmeasuredChunks,
      Optional<ChunkHandle> next) {}

  /** Where a chunkserver continues to measure its disks. */
  @Internal
  public record DiskCursor(int disk, int folder, String after) {
    public static final DiskCursor START = new DiskCursor(0, 0, "");
  }

  /**
   * Some files of one data directory.
   *
   * @param fileSystem identifies it across machines; empty if there is no such directory
   * @param storedBytes the blocks of all these files
   * @param overhead is meaningful only as a sum over all pages
   * @param replicaBytes the content of the replicas that are open, or have holes or shared blocks
   * @param sharedExtents the blocks of those replicas that other files have too; the other figures
   *     count them for each file
   * @param next empty on the last page
   */
  @Internal
  public record DiskPage(
      String fileSystem,
      long fileSystemUsedBytes,
      long storedBytes,
      Map<Overhead, Long> overhead,
      Map<ChunkHandle, Long> replicaBytes,
      Map<ChunkHandle, List<Extent>> sharedExtents,
      Optional<DiskCursor> next) {}
}
