package io.leasefs.chunkserver.store.chunk;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;

/** The committed bytes of a replica, wherever they are stored. Reads block on the disk. */
public interface ReplicaContent {
  ChunkHandle handle();

  ReplicaId replica();

  long committedLength();

  long committedSerial();

  /** Changes when committed bytes are overwritten or truncated, but not with appends. */
  long overwriteEpoch();

  /** The CRC32C of the content according to the stored checksums; nothing is read. */
  int checksum();

  /** A copy of the checksums of the committed blocks. */
  BlockTable blocks() throws IOException;

  /**
   * Whether the replica has been moved or deleted, so that a failed read does not mean corruption.
   */
  boolean isMovedOrDeleted();

  /**
   * Reads and verifies committed bytes; returns fewer at the end of the chunk or at the limit.
   *
   * @param limit no byte at or above this offset is returned
   * @param buffers supplies a buffer of at least the given capacity (up to 128 KiB more than {@code
   *     maxBytes}), of which the result's payload is a view
   * @throws LeaseFsException CORRUPT if a block does not match its checksum
   */
  ReadPart read(long offset, int maxBytes, long limit, IntFunction<ByteBuffer> buffers)
      throws IOException;

  /** Returns the numbers of the corrupt 64 KiB blocks in a range. */
  default List<Long> badBlocks(long firstBlock, long blocks) throws IOException {
    List<Long> bad = new ArrayList<>();
    long length = committedLength();
    ByteBuffer buffer = ByteBuffer.allocate((int) Math.min(BLOCK, length));
    for (long block = firstBlock; block - firstBlock < blocks && block * BLOCK < length; block++) {
      try {
        var _ =
            read(
                block * BLOCK,
                BLOCK,
                length,
                size -> size <= buffer.capacity() ? buffer : ByteBuffer.allocate(size));
      } catch (LeaseFsException e) {
        if (e.code() != ErrorCode.CORRUPT) {
          throw e;
        }
        bad.add(block);
      }
    }
    return bad;
  }
}
