package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.IntFunction;

/**
 * Lets one reader continue while its replica moves into a pack, to another pack, or back into its
 * own files. The same replica at the same serial has the same bytes everywhere.
 */
final class MovableContent implements ReplicaContent {
  private interface Access<T> {
    T apply(ReplicaContent content) throws IOException;
  }

  private final ChunkStore store;
  private ReplicaContent current;
  private long earlierEpochs;

  MovableContent(ChunkStore store, ReplicaContent first) {
    this.store = store;
    this.current = first;
  }

  @Override
  public ReadPart read(long offset, int maxBytes, long limit, IntFunction<ByteBuffer> buffers)
      throws IOException {
    return following(content -> content.read(offset, maxBytes, limit, buffers));
  }

  @Override
  public List<Long> badBlocks(long firstBlock, long blocks) throws IOException {
    return following(content -> content.badBlocks(firstBlock, blocks));
  }

  private <T> T following(Access<T> access) throws IOException {
    while (true) {
      try {
        return access.apply(current);
      } catch (IOException e) {
        ReplicaContent next = current.isMovedOrDeleted() ? store.healthyContent(handle()) : null;
        if (next == null
            || !next.replica().equals(replica())
            || next.committedSerial() != committedSerial()) {
          throw e;
        }
        earlierEpochs += current.overwriteEpoch();
        current = next;
      }
    }
  }

  @Override
  public ChunkHandle handle() {
    return current.handle();
  }

  @Override
  public ReplicaId replica() {
    return current.replica();
  }

  @Override
  public long committedLength() {
    return current.committedLength();
  }

  @Override
  public long committedSerial() {
    return current.committedSerial();
  }

  @Override
  public long overwriteEpoch() {
    return earlierEpochs + current.overwriteEpoch();
  }

  @Override
  public BlockTable blocks() throws IOException {
    return following(ReplicaContent::blocks);
  }

  @Override
  public int checksum() {
    return current.checksum();
  }

  @Override
  public boolean isMovedOrDeleted() {
    return current.isMovedOrDeleted();
  }
}
