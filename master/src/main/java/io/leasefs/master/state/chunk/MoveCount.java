package io.leasefs.master.state.chunk;

import io.leasefs.common.model.Ordinal;

/**
 * Counts in a chunk's version how often a concat has moved the chunk. Replicas store versions but
 * not their current file, so after a restore only this count shows that a replica was written as
 * part of another file.
 */
public final class MoveCount {
  private static final long VERSIONS_PER_MOVE = 1_000_000_000;

  /** Leaves room in an ordinal for the versions after the last counted move. */
  private static final long MAX_MOVES = Ordinal.MAX_INDEX / VERSIONS_PER_MOVE - 1;

  private MoveCount() {}

  /** The last allocated version of a chunk that has just been moved. */
  public static long afterMove(long lastVersion) {
    return of(lastVersion) >= MAX_MOVES
        ? lastVersion
        : Ordinal.of(Ordinal.generation(lastVersion), (of(lastVersion) + 1) * VERSIONS_PER_MOVE);
  }

  /** Whether the chunk has been moved since its active version started. */
  public static boolean isJustMoved(ChunkEntry chunk) {
    return of(chunk.lastVersion()) > of(chunk.active().version());
  }

  /** Whether the version may have been allocated after a move that the chunk's record lacks. */
  public static boolean isOfAnotherFile(ChunkEntry chunk, long version) {
    return of(version) > of(chunk.lastVersion())
        || (of(version) >= MAX_MOVES && version > chunk.active().version());
  }

  private static long of(long version) {
    return Ordinal.index(version) / VERSIONS_PER_MOVE;
  }
}
