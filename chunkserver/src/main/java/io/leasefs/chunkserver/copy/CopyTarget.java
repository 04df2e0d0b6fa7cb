package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.checksum.Checksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** The destination of one incoming copy. Used on the chunk's executor; may block on the disk. */
public interface CopyTarget {
  /** Creates the target of a copy command. */
  interface Factory {
    /**
     * Removes any outdated replica first; throws ALREADY_EXISTS if the existing one must be kept.
     */
    CopyTarget begin(CopyCommand command) throws IOException;
  }

  /** Whether the copy is collected in memory and goes straight into a pack. */
  static boolean isPacked(CopyCommand command) {
    return command
        .seal()
        .filter(seal -> seal.lengthBytes() <= ChunkStore.MAX_PACKED_BYTES)
        .isPresent();
  }

  /** Appends the next bytes; throws CORRUPT if they do not match their checksums. */
  void write(long offset, Checksums checksums, ByteBuffer payload) throws IOException;

  /** Makes this many zeros the whole content. */
  void writeZeros(long count) throws IOException;

  long length();

  /** The CRC32C of the bytes received. */
  int checksum();

  /** Makes the copy a durable replica with this state, and reports it to the master. */
  CompletableFuture<?> finish(Snapshot state) throws IOException;

  /** Discards the received bytes, unless the copy was finished. */
  void abandon() throws IOException;
}
