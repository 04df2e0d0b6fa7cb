package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.BlockTable.BLOCK;

import io.leasefs.chunkserver.pack.PackRecord;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * One chunk on this disk, opened: what its core goes on from, the queue of its disk actions, and
 * its committed bytes. Any thread; reads block on the disk.
 */
public final class StoredChunk implements ReplicaContent {
  private final ReplicaImage image;
  private final ChunkFile file;
  private final ActionQueue queue;

  StoredChunk(ReplicaImage image, ChunkFile file, ActionQueue queue) {
    this.image = image;
    this.file = file;
    this.queue = queue;
  }

  @Override
  public ChunkHandle handle() {
    return image.spec().handle();
  }

  /** As it was when it was opened: what a new core goes on from. */
  public ReplicaImage image() {
    return image;
  }

  public ActionQueue queue() {
    return queue;
  }

  @Override
  public long committedLength() {
    return file.content().length();
  }

  @Override
  public long committedSerial() {
    return file.content().serial();
  }

  @Override
  public long overwriteEpoch() {
    return file.content().epoch();
  }

  @Override
  public ReadPart read(long offset, int maxBytes, long limit, IntFunction<ByteBuffer> buffers)
      throws IOException {
    try {
      return file.content().read(offset, maxBytes, limit, buffers);
    } catch (CorruptBlockException e) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT, "chunk " + handle() + " is damaged here: " + e.getMessage(), null, e);
    }
  }

  /**
   * Writes the bytes of a committed block that does not match into its place.
   *
   * @param block number of a 64 KiB block
   * @return false where these are not the bytes that match; fails where the disk does not take them
   */
  public CompletableFuture<Boolean> putBack(long block, ByteBuffer bytes) {
    return queue.putBack(Math.toIntExact(block), bytes);
  }

  /** Bytes of a committed 64 KiB block: less than that in the last one, 0 past it. */
  public int blockLength(long block) {
    return Math.clamp(committedLength() - block * BLOCK, 0, BLOCK);
  }

  /**
   * Makes durable what was put back, writes the journal anew, which may have rotten, too, and does
   * nothing more: the chunk is to be {@linkplain ChunkStore#reopen reopened}.
   *
   * @param snapshot the state as of the committed content
   * @param told whether it can be; on the queue's turn, and so quick
   */
  public void renew(Snapshot snapshot, Consumer<Boolean> told) {
    queue.renew(snapshot, told);
  }

  @Override
  public boolean isLeft() {
    return queue.isStopped();
  }

  @Override
  public int checksum() {
    return file.content().tableCopy().contentChecksum();
  }

  @Override
  public ReplicaId replica() {
    return image.self().replica();
  }

  /** Encodes this sealed replica for the pack store, with its verified content if that is small. */
  PackRecord toRecord(ReplicaImage current) throws IOException {
    long length = current.snapshot().lengthBytes();
    ByteBuffer content =
        length <= ChunkStore.MAX_PACKED_BYTES
            ? read(0, (int) length, length, ByteBuffer::allocate).payload()
            : null;
    return SealedReplica.toRecord(current, file.content().tableCopy().toArray(), content);
  }

  /** Drops all queued actions and closes the files. */
  void close() {
    queue.stop();
    OpenFiles.closeQuietly(file.data());
    OpenFiles.closeQuietly(file.journal().file());
  }

  ChunkFile file() {
    return file;
  }
}
