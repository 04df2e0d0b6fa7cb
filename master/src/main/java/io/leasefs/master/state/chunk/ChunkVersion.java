package io.leasefs.master.state.chunk;

import io.leasefs.common.model.Ordinal;

/**
 * The parts of a chunk's version. Messages and replicas carry it as one number, which orders
 * versions by these parts in turn.
 *
 * @param generation the cluster generation that allocated it
 * @param moves how often a concat has moved the chunk. Replicas do not store their current file, so
 *     after a restore only this count shows that a replica was written as part of another file.
 * @param changes the versions allocated since the last move
 */
record ChunkVersion(int generation, long moves, long changes) {
  private static final long CHANGES_PER_MOVE = 1_000_000_000;

  /** Leaves room in an ordinal for the changes after the last counted move. */
  private static final long MAX_MOVES = Ordinal.MAX_INDEX / CHANGES_PER_MOVE - 1;

  static ChunkVersion decode(long number) {
    long index = Ordinal.index(number);
    return new ChunkVersion(
        Ordinal.generation(number), index / CHANGES_PER_MOVE, index % CHANGES_PER_MOVE);
  }

  long encode() {
    return Ordinal.of(generation, moves * CHANGES_PER_MOVE + changes);
  }

  boolean countsMoves() {
    return moves < MAX_MOVES;
  }

  ChunkVersion afterMove() {
    return countsMoves() ? new ChunkVersion(generation, moves + 1, 0) : this;
  }

  ChunkVersion inGeneration(int later) {
    return new ChunkVersion(later, moves, changes);
  }
}
