package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.store.directory.WholeFile;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Reads and writes the file {@code corrupt}, which lists the chunks of {@link CorruptReplicas}. */
final class CorruptRecord {
  static final String NAME = "corrupt";
  static final int MAX_CHUNKS = 4_096;

  private static final int ENTRY_BYTES = Long.BYTES + Integer.BYTES;

  private CorruptRecord() {}

  /** Skips the entries that do not match their checksums. */
  static List<ChunkHandle> read(Disk disk) throws IOException {
    List<ChunkHandle> chunks = new ArrayList<>();
    if (disk.exists(NAME)) {
      try (DiskFile file = disk.open(NAME, /* create= */ false)) {
        int count = (int) Math.min(MAX_CHUNKS, file.size() / ENTRY_BYTES);
        ByteBuffer bytes = Journal.read(file, 0, count * ENTRY_BYTES);
        for (int at = 0; at < count * ENTRY_BYTES; at += ENTRY_BYTES) {
          if (Crc32c.of(bytes.slice(at, Long.BYTES)) == bytes.getInt(at + Long.BYTES)) {
            chunks.add(new ChunkHandle(bytes.getLong(at)));
          }
        }
      }
    }
    return chunks;
  }

  /** Durably replaces the list, or deletes the file if there are no chunks. */
  static void write(Disk disk, List<ChunkHandle> chunks) throws IOException {
    if (chunks.isEmpty()) {
      disk.delete(NAME);
      return;
    }
    ByteBuffer bytes = ByteBuffer.allocate(chunks.size() * ENTRY_BYTES);
    for (ChunkHandle chunk : chunks) {
      bytes.putLong(chunk.value());
      bytes.putInt(Crc32c.of(bytes.slice(bytes.position() - Long.BYTES, Long.BYTES)));
    }
    WholeFile.replaceWithoutSpare(disk, NAME, bytes.flip());
  }
}
