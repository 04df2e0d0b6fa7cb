package io.leasefs.server.disk;

import io.leasefs.server.disk.SystemCalls.Descriptor;
import java.io.IOException;
import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.nio.file.Path;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Linux's {@code syncfs} on one long-lived descriptor. The kernel reports each write-back error
 * once to every descriptor that was open when it happened; a descriptor opened later misses errors
 * that another process has already seen.
 */
final class FileSystemSync {
  private static final Pattern KERNEL_VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})");
  private static final Set<String> REPORTING_FILE_SYSTEMS = Set.of("ext4", "xfs", "btrfs");

  private static final Cleaner CLEANER = Cleaner.create();

  private final Descriptor descriptor;
  private final Cleaner.Cleanable cleanable;
  private boolean closed;

  /** Opens the directory; the descriptor is closed at the latest when this object is collected. */
  FileSystemSync(Path directory) throws IOException {
    descriptor = SystemCalls.openForReading(directory);
    cleanable = CLEANER.register(this, descriptor::close);
  }

  /**
   * Whether {@code syncfs} is known to report lost writes. Linux reports failed write-backs since
   * 5.8, and a failed commit of the file system's journal since 5.17.
   *
   * @param kernel the release, as {@code uname -r} prints it
   * @param fileSystem the type, as {@code /proc/mounts} names it
   */
  static boolean reportsErrors(String kernel, String fileSystem) {
    Matcher version = KERNEL_VERSION.matcher(kernel);
    if (!version.lookingAt() || !REPORTING_FILE_SYSTEMS.contains(fileSystem)) {
      return false;
    }
    int major = Integer.parseInt(version.group(1));
    return major > 5 || (major == 5 && Integer.parseInt(version.group(2)) >= 17);
  }

  /**
   * Makes everything written to the file system durable.
   *
   * @throws IOException if that fails, provided that the kernel {@linkplain #reportsErrors reports}
   *     it
   */
  synchronized void sync() throws IOException {
    if (closed) {
      throw new IOException("the data directory is closed");
    }
    try {
      descriptor.syncfs();
    } finally {
      Reference.reachabilityFence(this);
    }
  }

  synchronized void close() {
    closed = true;
    cleanable.clean();
  }
}
