package io.leasefs.common.model;

/**
 * The immutable properties of a chunk.
 *
 * @param handle its identifier
 * @param file the file it belongs to; after a concat, a replica may still name a former one
 * @param capacityBytes its maximum length: the chunk size of its file, or less under a quota
 * @param durability what every acknowledgement guarantees; never {@code ON_CLOSE}
 * @param origin known only to the replicas, and empty in the log and in layouts
 */
public record ChunkSpec(
    ChunkHandle handle,
    FileId file,
    long capacityBytes,
    Durability durability,
    ChunkOrigin origin) {
  /** The smallest chunk size of a file: one frame. */
  public static final long MIN_CAPACITY = 1L << 20;

  /** The largest capacity of a chunk. */
  public static final long MAX_CAPACITY = 1L << 30;

  public ChunkSpec {
    durability = durability.ofChunks();
    if (capacityBytes < 1 || capacityBytes > MAX_CAPACITY) {
      throw new IllegalArgumentException("1 <= capacity <= 1 GiB: " + capacityBytes);
    }
  }

  public ChunkSpec(ChunkHandle handle, FileId file, long capacityBytes, Durability durability) {
    this(handle, file, capacityBytes, durability, ChunkOrigin.NONE);
  }

  public ChunkSpec withOrigin(ChunkOrigin newOrigin) {
    return new ChunkSpec(handle, file, capacityBytes, durability, newOrigin);
  }
}
