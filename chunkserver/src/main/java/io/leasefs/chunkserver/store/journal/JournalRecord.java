package io.leasefs.chunkserver.store.journal;

import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.model.ChunkSpec;

/** One record of a chunk's journal. */
public sealed interface JournalRecord {
  /**
   * A mutation.
   *
   * @param mutation has an empty payload if that was not requested or is in the data file
   * @param place where the payload is stored; irrelevant if there is none
   * @param committedSerial the highest serial known to be committed when the record was written
   * @param fragments see {@link Fragments}
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared; an array saves a copy per record
  record Mutated(Mutation mutation, Place place, long committedSerial, int[] fragments)
      implements JournalRecord {
    /** Whether the payload is in the journal, directly after the record's fields. */
    public boolean inside() {
      return place != Place.DATA_FILE;
    }
  }

  /** Where a payload is stored. */
  enum Place {
    /** At its offset in the data file. */
    DATA_FILE,
    /** In the journal; it is written to the data file once it is committed. */
    JOURNAL,
    /** In both; the journal's copy protects the payload until the data file is synced. */
    BOTH
  }

  /** The replica has promised to reject all versions below this one. */
  record Promised(long version) implements JournalRecord {}

  /** A truncation of the log: all mutations above the serial are discarded. */
  record Cut(long serial, long lengthBytes) implements JournalRecord {}

  /**
   * All mutations up to the serial are committed, and their journaled payload may now be written to
   * the data file. Lists the new checksums of the blocks that this changes.
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Applied(long serial, long lengthBytes, int[] blocks, int[] crcs)
      implements JournalRecord {}

  /** Whether the replica may be missing acknowledged writes, and whether it is a learner. */
  record Standing(Certainty certainty, boolean learner) implements JournalRecord {}

  /**
   * The first record of a compacted journal: the state immediately after a serial. All content up
   * to that serial is durable in the data file.
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Checkpoint(ReplicaImage.Snapshot snapshot, int[] blockCrcs) implements JournalRecord {}

  /**
   * Whether the record's lengths and offsets fit in a chunk. Recovery checks this before it sizes
   * its tables by them.
   */
  default boolean isWithinLimits() {
    return switch (this) {
      case Mutated mutated ->
          fitsChunk(mutated.mutation().chunkLength())
              && (!ChunkContent.changes(mutated.mutation().kind())
                  || fitsChunk(mutated.mutation().offset() + mutated.mutation().payloadBytes()));
      case Checkpoint checkpoint ->
          fitsChunk(checkpoint.snapshot().lengthBytes())
              && checkpoint.blockCrcs().length
                  == BlockTable.blocks(checkpoint.snapshot().lengthBytes());
      case Promised _, Cut _, Applied _, Standing _ -> true;
    };
  }

  private static boolean fitsChunk(long bytes) {
    return bytes >= 0 && bytes <= ChunkSpec.MAX_CAPACITY;
  }
}
