package io.leasefs.tools.bench.scale;

import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.ReplicaId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Sealed chunks of one length, with consecutive handles and file ids, on the same servers.
 *
 * @param disk selects their disk on each server, modulo its number of disks
 */
record ChunkRange(long firstHandle, long firstFile, int count, int lengthBytes, int disk) {
  static final int CHUNK_BYTES = 64 << 20;
  static final int SMALL_BYTES = 4096;
  static final int REPLICATION = 3;

  /** The seal of a chunk that was filled by one write. The checksum follows from the handle. */
  static ChunkSeal seal(ChunkHandle chunk, int lengthBytes) {
    return content(chunk.value(), lengthBytes).seal();
  }

  private static SmallFiles.Content content(long handle, int lengthBytes) {
    return new SmallFiles.Content(new ChunkHandle(handle), lengthBytes, (int) handle * 0x9e3779b9);
  }

  static SmallFiles.Put put(FilePath path, Optional<SmallFiles.Content> content) {
    return new SmallFiles.Put(
        new SmallFiles.Create(path, true, REPLICATION, CHUNK_BYTES, Durability.REPLICATED, 0644),
        content,
        false,
        Optional.empty(),
        PublishOptions.NONE);
  }

  /** The batch that makes a small file of each chunk, and ends their reservation. */
  SmallFiles.Batch asFiles(IntFunction<FilePath> paths) {
    List<SmallFiles.Change> files = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      files.add(put(paths.apply(i), Optional.of(content(firstHandle + i, lengthBytes))));
    }
    return new SmallFiles.Batch(files, List.of(new ChunkHandle(firstHandle)), false);
  }

  long lastHandle() {
    return firstHandle + count - 1;
  }

  SyntheticReplica replica(long handle, DiskId diskId) {
    ChunkHandle chunk = new ChunkHandle(handle);
    FileId file = new FileId(firstFile + handle - firstHandle);
    return SyntheticReplica.created(
            new ChunkSpec(chunk, file, CHUNK_BYTES, Durability.REPLICATED),
            new ReplicaId(handle),
            diskId)
        .sealed(seal(chunk, lengthBytes));
  }
}
