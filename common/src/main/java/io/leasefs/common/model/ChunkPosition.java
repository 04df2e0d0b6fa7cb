package io.leasefs.common.model;

/** A mutation's place in the order of its chunk: the version that ordered it, and its serial. */
public record ChunkPosition(long version, long serial) {
  /** Precedes every mutation. */
  public static final ChunkPosition NONE = new ChunkPosition(0, 0);

  public static ChunkPosition of(AppendResult result) {
    return new ChunkPosition(result.version(), result.serial());
  }

  public ChunkPosition max(ChunkPosition other) {
    boolean earlier = version == other.version ? serial < other.serial : version < other.version;
    return earlier ? other : this;
  }
}
