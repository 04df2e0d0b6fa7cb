package io.leasefs.chunkserver.store;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.chunkserver.pack.PackRecord;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.chunk.ActionQueue;
import io.leasefs.chunkserver.store.chunk.ChunkFile;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.chunkserver.store.journal.BlockTable;
import io.leasefs.chunkserver.store.journal.CorruptBlockException;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * A replica with its own data and journal files: its state when it was opened, its queue of disk
 * actions and its committed content. Thread-safe; reads block on the disk.
 */
public final class StoredChunk implements ReplicaContent {
  private final ReplicaImage image;
  private final ChunkFile file;
  private final ActionQueue queue;
  private final boolean partial;

  StoredChunk(ReplicaImage image, ChunkFile file, ActionQueue queue, boolean partial) {
    this.partial = partial;
    this.image = image;
    this.file = file;
    this.queue = queue;
  }

  @Override
  public ChunkHandle handle() {
    return image.spec().handle();
  }

  /** The state at the time the replica was opened, from which its state machine is created. */
  public ReplicaImage image() {
    return image;
  }

  /** Whether it was copied without some blocks, which have not been repaired since. */
  public boolean isPartial() {
    return partial;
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
      throw DiskErrors.corrupt(handle(), e);
    }
  }

  /**
   * Repairs a corrupt committed block by overwriting it with these bytes.
   *
   * @param block the index of a 64 KiB block
   * @return false if the bytes do not match the block's checksum; fails if the write fails
   */
  public CompletableFuture<Boolean> putBack(long block, ByteBuffer bytes) {
    return queue.putBack(Math.toIntExact(block), bytes);
  }

  /** The committed length of a block: 64 KiB, less for the last block, and 0 beyond it. */
  public int blockLength(long block) {
    return Math.clamp(committedLength() - block * BLOCK, 0, BLOCK);
  }

  /**
   * Syncs the repaired blocks, rewrites the journal, which may be corrupt too, and stops the queue.
   * The caller must then {@linkplain ChunkStore#reopen reopen} the replica.
   *
   * @param snapshot the state as of the committed content
   * @param callback receives whether the replica can be reopened; runs on the queue and must not
   *     block
   */
  public void renew(Snapshot snapshot, Consumer<Boolean> callback) {
    queue.renew(snapshot, callback);
  }

  @Override
  public boolean isMovedOrDeleted() {
    return queue.isStopped();
  }

  @Override
  public BlockTable blocks() {
    return file.content().tableCopy();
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
    // Packing deletes the journal, so it must wait until all overwrites there have reached the data
    // file.
    if (file.content().hasOverlays()) {
      throw new IOException(file.data() + ": overwrites have not been applied yet");
    }
    if (queue.sealAwaitsFlush()) {
      throw new IOException(file.data() + ": has not been flushed yet");
    }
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
    DescriptorCache.closeQuietly(file.data());
    DescriptorCache.closeQuietly(file.journal().file());
  }

  ChunkFile file() {
    return file;
  }
}
