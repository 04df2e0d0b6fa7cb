package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

/**
 * The settings that a directory gives to its new files, unless their creator chooses others. A new
 * subdirectory starts with the file defaults of its parent.
 *
 * @param replication 1 to 16, or 0 for the cluster's default
 * @param chunkBytes 1 MiB to 1 GiB, or 0 for the cluster's default
 * @param durability {@code ON_CLOSE} is the default of every cluster
 */
public record FileDefaults(int replication, long chunkBytes, Durability durability) {
  /** Leaves every setting to the cluster. */
  public static final FileDefaults NONE = new FileDefaults(0, 0, Durability.ON_CLOSE);

  private static final int MAX_REPLICATION = 16;

  /** Returns a copy with this number of replicas. */
  public FileDefaults withReplication(int replicas) {
    return new FileDefaults(replicas, chunkBytes, durability);
  }

  /** Returns a copy with this chunk size. */
  public FileDefaults withChunkBytes(long bytes) {
    return new FileDefaults(replication, bytes, durability);
  }

  /** Returns a copy with this durability. */
  public FileDefaults withDurability(Durability wanted) {
    return new FileDefaults(replication, chunkBytes, wanted);
  }

  public boolean isEmpty() {
    return equals(NONE);
  }

  /** Returns a copy that has the other's value for each setting that is left to the cluster. */
  public FileDefaults orElse(FileDefaults other) {
    return new FileDefaults(
        replication == 0 ? other.replication : replication,
        chunkBytes == 0 ? other.chunkBytes : chunkBytes,
        durability == Durability.ON_CLOSE ? other.durability : durability);
  }

  /** Whether a file has every setting that these defaults name. */
  public boolean areMetBy(FileStatus file) {
    var settings = new FileDefaults(file.replication(), file.chunkBytes(), file.durability());
    return orElse(settings).equals(settings);
  }

  /** Returns these defaults, or throws INVALID_ARGUMENT if a value is out of range. */
  public FileDefaults checked() {
    if (replication < 0 || replication > MAX_REPLICATION) {
      throw invalid("replication is 1 to " + MAX_REPLICATION + ", not " + replication);
    }
    if (chunkBytes != 0
        && (chunkBytes < ChunkSpec.MIN_CAPACITY || chunkBytes > ChunkSpec.MAX_CAPACITY)) {
      throw invalid("chunk size " + chunkBytes + ": must be 1 MiB to 1 GiB");
    }
    return this;
  }
}
