package io.leasefs.tools.torture;

import java.io.IOException;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Set;

/**
 * The file operations that the mounts and NIO have in common. All arguments and results are
 * serializable, so that {@link MountAgent} can run the calls in another process. Thread-safe.
 */
interface FileCalls {
  /** Returns a handle. */
  long open(String path, Set<StandardOpenOption> options) throws IOException;

  void seek(long handle, long position) throws IOException;

  void write(long handle, byte[] bytes) throws IOException;

  /** Reads from the start of the file to its end. */
  byte[] read(long handle) throws IOException;

  void sync(long handle) throws IOException;

  void truncate(long handle, long length) throws IOException;

  /** Requests an exclusive lock on the whole file. */
  boolean tryLock(long handle) throws IOException;

  void unlock(long handle) throws IOException;

  /** Returns a handle. */
  long openDirectory(String path) throws IOException;

  /** Returns the next names, which are fewer than {@code max} only at the end. */
  List<String> readDirectory(long handle, int max) throws IOException;

  void close(long handle) throws IOException;

  byte[] readFile(String path) throws IOException;

  long length(String path) throws IOException;

  /** Replaces an existing target. */
  void rename(String from, String to) throws IOException;

  void link(String path, String existing) throws IOException;

  int linkCount(String path) throws IOException;

  /** Only for a mount. */
  void exchange(String path, String other) throws IOException;

  /** Punches a hole at the start of a file. Only for a mount. */
  void punchHole(String path, long length) throws IOException;

  /** Writes and syncs a file that was opened with O_TMPFILE, then links it. Only for a mount. */
  void putThroughUnnamedFile(String path, byte[] bytes) throws IOException;

  void delete(String path) throws IOException;
}
