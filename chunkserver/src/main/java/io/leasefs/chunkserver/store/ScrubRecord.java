package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The scrubber's progress, in the file {@code scrub}. It is written without an fsync, because
 * losing it only repeats work. One thread changes it, and any may read or save it.
 */
final class ScrubRecord {
  private static final Logger LOG = LoggerFactory.getLogger(ScrubRecord.class);
  private static final String NAME = "scrub";
  private static final int BODY_BYTES = 2 * Long.BYTES + 1;

  private final Disk disk;
  private final Clock clock;
  private volatile boolean completed;
  private volatile @Nullable ChunkHandle position;

  /** When the last round ended, or else the first began; 0 before that. */
  private volatile long sinceMillis;

  ScrubRecord(Disk disk, Clock clock) {
    this.disk = disk;
    this.clock = clock;
  }

  /** Returns the handle up to which the current round has verified the replicas. */
  ChunkHandle load() {
    try {
      if (disk.exists(NAME)) {
        try (DiskFile file = disk.open(NAME, /* create= */ false)) {
          ByteBuffer bytes = Journal.read(file, 0, BODY_BYTES + Integer.BYTES);
          if (Crc32c.of(bytes.slice(0, BODY_BYTES)) == bytes.getInt(BODY_BYTES)) {
            completed = bytes.get() != 0;
            sinceMillis = bytes.getLong();
            return new ChunkHandle(bytes.getLong());
          }
        }
      }
    } catch (IOException e) {
      LOG.warn("scrubbing starts over error={}", e.getMessage());
    }
    return new ChunkHandle(0);
  }

  void advance(ChunkHandle verified) {
    position = verified;
  }

  /** Writes the position, if there is one. */
  synchronized void save() {
    ChunkHandle verified = position;
    if (verified == null) {
      return;
    }
    if (sinceMillis == 0) {
      sinceMillis = clock.wallMillis();
    }
    ByteBuffer bytes = ByteBuffer.allocate(BODY_BYTES + Integer.BYTES);
    bytes.put((byte) (completed ? 1 : 0)).putLong(sinceMillis).putLong(verified.value());
    bytes.putInt(Crc32c.of(bytes.slice(0, BODY_BYTES)));
    try (DiskFile file = disk.open(NAME, /* create= */ true)) {
      file.write(bytes.flip(), 0);
    } catch (IOException e) {
      LOG.debug("scrub position is not saved error={}", e.getMessage());
    }
  }

  void roundEnded() {
    sinceMillis = clock.wallMillis();
    completed = true;
    advance(new ChunkHandle(0));
    save();
  }

  boolean hasCompleted() {
    return completed;
  }

  long ageSeconds() {
    return sinceMillis == 0 ? 0 : Math.max(0, clock.wallMillis() - sinceMillis) / 1000;
  }
}
