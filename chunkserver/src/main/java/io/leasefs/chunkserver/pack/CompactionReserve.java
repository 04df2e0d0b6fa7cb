package io.leasefs.chunkserver.pack;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A file that reserves the space which compaction needs on a full disk. Not thread-safe. */
final class CompactionReserve {
  private static final Logger LOG = LoggerFactory.getLogger(CompactionReserve.class);

  private static final String NAME = "reserve";
  private static final long RETRY_NANOS = 60_000_000_000L;

  /** Enough for several compaction steps and their index entries. */
  private static final int BYTES = 4 << 20;

  private static final int BLOCK_BYTES = 256 << 10;

  private final Disk disk;
  private boolean complete;
  private long pausedUntil = Long.MIN_VALUE;

  CompactionReserve(Disk disk) {
    this.disk = disk;
  }

  /** Creates or completes the file if the disk has room for it. */
  void keep(long now) {
    try {
      if (!complete && now >= pausedUntil) {
        fill();
      }
    } catch (IOException e) {
      LOG.warn("no space can be reserved for pack compaction error={}", e.getMessage());
      pausedUntil = now + RETRY_NANOS;
    }
  }

  private void fill() throws IOException {
    try (DiskFile file = disk.open(NAME, /* create= */ true)) {
      long size = file.size();
      if (BYTES - size > disk.freeBytes()) {
        return;
      }
      for (; size < BYTES; size += BLOCK_BYTES) {
        file.write(incompressible(size), size);
      }
      file.force();
      complete = true;
    }
  }

  /** Deletes the file to free its space, and returns whether it existed. */
  boolean release() throws IOException {
    complete = false;
    if (!disk.exists(NAME)) {
      return false;
    }
    disk.delete(NAME);
    disk.forceFolder(""); // Some file systems reuse the space only once the deletion is durable.
    return true;
  }

  /**
   * Returns pseudo-random bytes, because zeros would take no space on a file system that
   * compresses.
   */
  private static ByteBuffer incompressible(long seed) {
    ByteBuffer block = ByteBuffer.allocate(BLOCK_BYTES);
    for (long value = seed; block.hasRemaining(); ) {
      value = value * 6364136223846793005L + 1442695040888963407L;
      block.putInt((int) (value >>> 32));
    }
    return block.flip();
  }
}
