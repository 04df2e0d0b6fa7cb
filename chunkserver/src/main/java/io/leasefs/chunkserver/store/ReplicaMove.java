package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.pack.PackRecord;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.chunkserver.store.journal.CorruptBlockException;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies a sealed replica, with its id and state, to another disk of the same server. Each step
 * runs on the threads of the disk that it waits for. A crash may leave the replica on both disks,
 * and the next start then keeps one.
 */
public final class ReplicaMove {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaMove.class);
  private static final int PART_BYTES = 1 << 20;

  private final SealedReplica original;
  private final ChunkHandle chunk;
  private final ChunkStore source;
  private final ReplicaFiles sourceFiles;
  private final ChunkStore target;
  private final ReplicaFiles targetFiles;
  private final CompletableFuture<PackEntry> verified = new CompletableFuture<>();

  // Used by one step at a time.
  private @Nullable DiskFile data;
  private @Nullable PackEntry written;

  ReplicaMove(
      SealedReplica original,
      ChunkStore source,
      ReplicaFiles sourceFiles,
      ChunkStore target,
      ReplicaFiles targetFiles) {
    this.original = original;
    this.chunk = original.handle();
    this.source = source;
    this.sourceFiles = sourceFiles;
    this.target = target;
    this.targetFiles = targetFiles;
  }

  /**
   * Completes once the copy is durable and has been read back. The caller may then publish it, and
   * in any case calls {@link #end}. Fails with CORRUPT if the original is.
   */
  public CompletableFuture<PackEntry> copy() {
    on(source, this::begin);
    return verified;
  }

  /** Deletes the copy unless it was published. Blocks on the target disk. */
  public void end(boolean published) {
    try {
      if (!published && written != null) {
        target.discard(written);
      }
      if (data != null) {
        data.close();
        if (!published) {
          targetFiles.deleteStaged(chunk);
          targetFiles.delete(chunk, /* withData= */ true);
        }
        targetFiles.endCopy(chunk);
      }
    } catch (IOException e) {
      LOG.warn(
          "files of a move stay until the next start chunk={} error={}", chunk, e.getMessage());
    } finally {
      target.endStaging(chunk);
    }
  }

  private void begin() throws IOException {
    // A deleted journal that returned after a power cut would take the place of the record.
    sourceFiles.forceDirectory(chunk);
    PackRecord record;
    try {
      record =
          SealedReplica.toRecord(
              original.image(), original.blocks().toArray(), original.isPacked() ? read(0) : null);
    } catch (CorruptBlockException e) {
      throw new LeaseFsException(ErrorCode.CORRUPT, String.valueOf(e.getMessage()), null, e);
    }
    on(target, () -> prepare(record));
  }

  private void prepare(PackRecord record) throws IOException {
    if (original.isPacked()) {
      targetFiles.forceDirectory(chunk);
      append(record);
    } else {
      DiskFile file = targetFiles.createStaged(chunk);
      data = file;
      copyFrom(0, file, record);
    }
  }

  private void copyFrom(long offset, DiskFile file, PackRecord record) throws IOException {
    if (offset >= original.committedLength()) {
      file.force();
      file.close();
      targetFiles.markCopying(chunk);
      targetFiles.renameStaged(chunk);
      append(record);
      return;
    }
    on(
        source,
        () -> {
          ByteBuffer part = read(offset);
          on(
              target,
              () -> {
                SparseWrites.write(file, part, offset);
                copyFrom(offset + PART_BYTES, file, record);
              });
        });
  }

  private ByteBuffer read(long offset) throws IOException {
    return original.read(offset, PART_BYTES, Long.MAX_VALUE, ByteBuffer::allocate).payload();
  }

  private void append(PackRecord record) {
    var _ =
        target
            .appendDurably(record)
            .whenComplete((entry, failure) -> {
              if (failure == null) {
                written = entry;
                on(target, () -> verify(entry));
              } else {
                verified.completeExceptionally(failure);
              }
            });
  }

  private void verify(PackEntry entry) throws IOException {
    if (!target.viewOf(entry).badBlocks(0, Long.MAX_VALUE).isEmpty()) {
      throw new IOException("the copy on disk " + target.diskId() + " is corrupt");
    }
    verified.complete(entry);
  }

  private void on(ChunkStore disk, DiskCall step) {
    disk.threads()
        .execute(() -> {
          try {
            step.run();
          } catch (IOException | LeaseFsException e) {
            verified.completeExceptionally(e);
          }
        });
  }
}
