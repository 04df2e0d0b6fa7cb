package io.leasefs.master.state.inode;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import java.util.List;

/**
 * A file looked up by id, whether or not it has been deleted.
 *
 * @param replication the replication factor
 * @param chunks in order
 * @param openings the openings for writing, ordered by number
 * @param fenceFloor frames with a smaller token are refused; 0 = none
 */
public record FileEntry(
    FileId file,
    Place place,
    int replication,
    long chunkBytes,
    Durability durability,
    List<ChunkHandle> chunks,
    List<Opening> openings,
    long fenceFloor) {
  public FileEntry {
    chunks = chunks instanceof ChunkList ? chunks : List.copyOf(chunks);
    openings = List.copyOf(openings);
  }

  public FileEntry withReplication(int factor) {
    return new FileEntry(file, place, factor, chunkBytes, durability, chunks, openings, fenceFloor);
  }

  /** Whether a file or directory is visible, in the trash or permanently deleted. */
  public enum Place {
    VISIBLE,
    /** In the trash, or deleted permanently but still held by a client. */
    TRASH,
    /** Permanently deleted; its chunks are purged as soon as they are no longer in use. */
    DELETING
  }

  /** One opening for writing. An exclusive one is the file's only opening. */
  public record Opening(SessionId session, long openNumber, long token, boolean exclusive) {}
}
