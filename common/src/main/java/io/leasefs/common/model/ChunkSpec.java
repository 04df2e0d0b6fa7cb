package io.leasefs.common.model;

/**
 * The immutable properties of a chunk.
 *
 * @param handle its identifier
 * @param file the file it belongs to; after a concat, a replica may still name a former one
 * @param capacityBytes its maximum length, 1 MiB to 1 GiB
 * @param durability what an acknowledgement guarantees
 */
public record ChunkSpec(
    ChunkHandle handle, FileId file, long capacityBytes, Durability durability) {
  /** The smallest capacity of a chunk: one frame. */
  public static final long MIN_CAPACITY = 1L << 20;

  /** The largest capacity of a chunk. */
  public static final long MAX_CAPACITY = 1L << 30;

  public ChunkSpec {
    if (capacityBytes < MIN_CAPACITY || capacityBytes > MAX_CAPACITY) {
      throw new IllegalArgumentException("1 MiB <= capacity <= 1 GiB: " + capacityBytes);
    }
  }
}
