package io.leasefs.common.edge;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A directory tree on one disk. Names are relative, with {@code /} as the separator.
 *
 * <p><b>Threads</b>: any. <b>Blocking</b>: every call may block for as long as the disk does.
 * <b>Failure</b>: {@link IOException}. After a failed {@link DiskFile#force}, everything written
 * since the last successful one may be lost, even if a retry succeeds. <b>Durability</b>: written
 * bytes survive a process crash immediately, but a power failure only after {@link DiskFile#force}
 * has returned. A creation, rename or deletion survives a power failure only after {@link
 * #forceFolder} on its directory. Until then a crash may keep any subset of the changes, at sector
 * granularity.
 */
public interface Disk {
  /** Opens a file for reading and writing. With {@code create}, a missing file is created empty. */
  DiskFile open(String name, boolean create) throws IOException;

  /** Whether a file or directory has this name. */
  boolean exists(String name) throws IOException;

  /** Deletes a file if it exists. */
  void delete(String name) throws IOException;

  /** Atomically replaces {@code to} by {@code from}, within this disk. */
  void rename(String from, String to) throws IOException;

  /**
   * Makes the existing, empty file {@code to} share the blocks of {@code from}, if the file system
   * can. That counts as a write to {@code to}. A later write to either file leaves the other as it
   * is, and needs free space even if it only overwrites. Damage to a shared block shows in both.
   *
   * @return false if it has failed for any reason; {@code to} may then have any content
   */
  default boolean reflink(String from, String to) throws IOException {
    return false;
  }

  /** Whether a file has blocks that another one has too. False if that is unknown. */
  default boolean hasSharedBlocks(String name) throws IOException {
    return false;
  }

  /** Creates a directory and its missing parents. */
  void createFolder(String name) throws IOException;

  /** The sorted names of a directory's entries; empty if the directory does not exist. */
  List<String> list(String folder) throws IOException;

  /** Makes creations, renames and deletions in this directory durable. */
  void forceFolder(String folder) throws IOException;

  /**
   * Makes everything that was written to this disk before the call durable: contents, lengths and
   * names. Cheaper than forcing many files one by one.
   */
  void forceAll() throws IOException;

  /**
   * Whether {@link #forceAll} fails when written bytes were lost. If not, only {@link
   * DiskFile#force} shows that a file is durable.
   */
  default boolean forceAllReportsErrors() {
    return true;
  }

  /**
   * A number that changes whenever the device completes a request of any process. It is constant if
   * that is unknown. Never blocks.
   */
  default long completedRequests() {
    return 0;
  }

  /**
   * Starts loading a range of a file into the page cache, as one long request to the device. It is
   * only a hint, so it reports no failure. It may block.
   */
  default void prefetch(String name, long position, long count) {}

  /** Reads the start of a synced file, from the device and not from a cache if possible. */
  default void probe(String name) throws IOException {
    try (DiskFile file = open(name, false)) {
      file.read(ByteBuffer.allocate(1), 0);
    }
  }

  /** Whether the root is now another directory than at first, as after a new mount. */
  default boolean isReplaced() throws IOException {
    return false;
  }

  /** The free space in bytes. */
  long freeBytes() throws IOException;

  /** The capacity in bytes. */
  long totalBytes() throws IOException;
}
