package io.leasefs.client.write;

import io.leasefs.common.api.SmallFiles;

/** Predicts from a client's last files whether its next one needs a chunk. Thread-safe. */
final class RecentFiles {
  private static final int MIN_RUN = 4;

  private int largeInARow;

  synchronized void closed(long bytes) {
    largeInARow = bytes > SmallFiles.MAX_FILE_BYTES ? Math.min(MIN_RUN, largeInARow + 1) : 0;
  }

  /** True at most once per large file, because an unused chunk reserves space. */
  synchronized boolean predictLarge() {
    if (largeInARow < MIN_RUN) {
      return false;
    }
    largeInARow--;
    return true;
  }
}
