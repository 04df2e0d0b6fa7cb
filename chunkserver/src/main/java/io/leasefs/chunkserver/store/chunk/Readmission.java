package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.chunkserver.store.directory.DescriptorCache;
import io.leasefs.chunkserver.store.journal.SparseWrites;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Decides at startup whether a replica that is marked as failed is provably intact.
 *
 * <p>After a failed fsync the kernel may serve pages that it will never write, so reading proves
 * nothing by itself. Both files are first rewritten in place and synced, and then verified. A crash
 * at any point leaves the mark, and the next start tries again.
 */
public final class Readmission {
  private static final int BUFFER_BYTES = 64 << 10;

  private Readmission() {}

  /**
   * Removes the replica's marker file if the replica is intact.
   *
   * @param includeOpen whether a replica that does not end in a seal may be readmitted, as
   *     uncertain
   * @return whether the replica may be used again
   */
  public static boolean attempt(
      Disk disk, DescriptorCache files, ChunkHandle handle, boolean includeOpen)
      throws IOException {
    ChunkNames names = new ChunkNames(handle);
    if (!new Recovery(disk, files, handle, /* powerCut= */ false, null)
        .hasIntactJournal(!includeOpen)) {
      return false;
    }
    rewrite(disk, names.data());
    rewrite(disk, names.journal());
    if (!new Recovery(disk, files, handle, /* powerCut= */ false, null).verifyMarked()) {
      return false;
    }
    disk.delete(names.failed());
    disk.forceFolder(names.folder());
    return true;
  }

  private static void rewrite(Disk disk, String name) throws IOException {
    try (DiskFile file = disk.open(name, /* create= */ false)) {
      ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
      for (long at = 0; file.read(buffer.clear(), at) > 0; at += buffer.limit()) {
        SparseWrites.write(file, buffer.flip(), at);
      }
      file.force();
    }
  }
}
