package io.leasefs.server.disk;

import com.sun.management.UnixOperatingSystemMXBean;
import java.lang.management.ManagementFactory;

/** Sizes the cache of open files from the process's limit ({@code ulimit -n}). */
public final class DescriptorBudget {
  /** For jars, event loops, logs and directories that are being synced. */
  private static final int RESERVED = 192;

  private static final int MIN_FILES = 16;
  private static final int MAX_FILES = 8192;
  private static final int ASSUMED_LIMIT = 1024;

  private DescriptorBudget() {}

  /** How many data files this process may keep open, over all its data directories. */
  public static int openFiles() {
    return openFiles(
        ManagementFactory.getOperatingSystemMXBean() instanceof UnixOperatingSystemMXBean unix
            ? unix.getMaxFileDescriptorCount()
            : ASSUMED_LIMIT);
  }

  /** Half of what is not reserved; connections get the other half. */
  static int openFiles(long limit) {
    return Math.clamp((limit - RESERVED) / 2, MIN_FILES, MAX_FILES);
  }
}
