package io.leasefs.client.write.small;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The whole content of a small file.
 *
 * @param file empty if the commit creates the file
 * @param synced whether the replicas must be on disk, whatever the durability
 */
record Upload(
    Optional<FileId> file,
    int replication,
    long chunkBytes,
    Durability durability,
    ByteBuffer content,
    int checksum,
    boolean synced,
    ChunkOrigin origin) {

  /** Copies the content. An empty file needs no upload. */
  static Optional<Upload> of(
      Optional<FileId> file,
      int replication,
      long chunkBytes,
      Durability durability,
      ByteBuffer content,
      boolean synced) {
    if (!content.hasRemaining()) {
      return Optional.empty();
    }
    ByteBuffer copy = ByteBuffer.allocate(content.remaining()).put(content.duplicate()).flip();
    return Optional.of(
        new Upload(
            file,
            replication,
            chunkBytes,
            durability,
            copy,
            Crc32c.of(copy),
            synced,
            ChunkOrigin.NONE));
  }

  boolean isLarge() {
    return content.remaining() > SmallFiles.MAX_FILE_BYTES;
  }

  /** Whether the client must ask for an fsync, which chunks that are SYNCED get by themselves. */
  boolean needsSync() {
    return synced || durability == Durability.ON_CLOSE;
  }

  Upload withSettings(FileDefaults all) {
    return new Upload(
        file,
        all.replication(),
        all.chunkBytes(),
        all.durability(),
        content,
        checksum,
        synced,
        origin);
  }

  Upload asRewrite() {
    return new Upload(
        file, replication, chunkBytes, durability, content, checksum, synced, ChunkOrigin.REWRITE);
  }
}
