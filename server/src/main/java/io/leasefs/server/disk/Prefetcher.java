package io.leasefs.server.disk;

import io.leasefs.server.disk.SystemCalls.Descriptor;
import java.io.IOException;
import java.nio.file.Path;

/** Loads and evicts one device's cached pages with Linux's {@code posix_fadvise}. Thread-safe. */
final class Prefetcher {
  /** Linux may ignore what exceeds the device's read-ahead size, and this is its default. */
  private static final int STEP_BYTES = 128 << 10;

  void prefetch(Path path, long position, long count) {
    try (Descriptor file = SystemCalls.openForReading(path)) {
      submit(file, position, position + count);
    } catch (IOException ignored) {
      // The read that follows reports a real fault.
    }
  }

  /** Makes the next read of a synced file go to the device. */
  void evict(Path path) {
    try (Descriptor file = SystemCalls.openForReading(path)) {
      file.adviseDontNeed();
    } catch (IOException ignored) {
      // The read that follows reports a real fault.
    }
  }

  /** The lock keeps the steps of one range together in the device's queue. */
  private synchronized void submit(Descriptor file, long from, long end) throws IOException {
    for (long at = from; at < end; at += STEP_BYTES) {
      file.adviseWillNeed(at, Math.min(STEP_BYTES, end - at));
    }
  }
}
