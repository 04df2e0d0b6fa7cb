package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Zeros;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** The destination of one incoming copy. Used on the chunk's executor; may block on the disk. */
public interface CopyTarget {
  /** Creates the target of a copy command. */
  interface Factory {
    /**
     * Throws ALREADY_EXISTS if an existing replica must be kept. One that may have some of the
     * content stays until the copy is verified.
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

  /** Appends zeros for a part that came without payload, or a missing block in a partial copy. */
  default void writeOmitted(long offset, Checksums checksums) throws IOException {
    int zeros = Math.min(checksums.size(), Zeros.MAX_BYTES / Frame.PIECE) * Frame.PIECE;
    write(offset, checksums, Zeros.of(zeros));
  }

  long length();

  /** The CRC32C of the bytes received. */
  int checksum();

  /** Makes the copy a durable replica with this state, and reports it to the master. */
  CompletableFuture<?> finish(Snapshot state) throws IOException;

  /** Discards the received bytes, unless the copy was finished. */
  void abandon() throws IOException;
}
