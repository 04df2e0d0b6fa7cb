package io.leasefs.chunkserver.read;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.api.ChunkApi.DataRun;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.checksum.Zeros;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.stream.IntStream;

/** Finds the blocks of a replica that are not all zeros. Blocks on the disk. */
public final class DataFinder {
  /** Bounds the reading that one request causes. */
  private static final long MAX_SKIPPED_BYTES = 16L << 20;

  private final ReplicaContent content;
  private final BlockTable table;
  private final ByteBuffer buffer;
  private final long length;

  /**
   * @param limit the length that the reader may see
   * @param buffer holds at least one block
   */
  public DataFinder(ReplicaContent content, long limit, ByteBuffer buffer) throws IOException {
    this.content = content;
    this.table = content.blocks();
    this.buffer = buffer;
    this.length = Math.min(limit, table.length());
  }

  public DataRun find(long offset) throws IOException {
    long start = offset;
    while (start < length && isHole(start)) {
      start = blockEnd(start);
      if (start - offset >= MAX_SKIPPED_BYTES) {
        return new DataRun(start, start, dataBytes());
      }
    }
    long end = start < length ? blockEnd(start) : start;
    while (end < length && !isHole(end)) {
      end = blockEnd(end);
    }
    return new DataRun(start, end, dataBytes());
  }

  private long blockEnd(long offset) {
    return Math.min(length, (offset / BLOCK + 1) * BLOCK);
  }

  /** Other bytes can have the checksum of zeros, so such a block is read. */
  private boolean isHole(long offset) throws IOException {
    return mayBeHole((int) (offset / BLOCK))
        && Zeros.areAll(content.read(offset / BLOCK * BLOCK, BLOCK, length, _ -> buffer).payload());
  }

  private boolean mayBeHole(int block) {
    return table.crc(block) == Crc32c.ofZeros(table.lengthOf(block));
  }

  private long dataBytes() {
    return IntStream.range(0, BlockTable.blocks(length))
        .filter(block -> !mayBeHole(block))
        .mapToLong(table::lengthOf)
        .sum();
  }
}
