package io.leasefs.chunkserver.replica;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.VersionStart;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/**
 * The persistent state of a replica: a snapshot at a committed serial, and the headers of the
 * journal records after it. Used to restore a state machine after a restart and to initialize a
 * copied replica.
 *
 * @param spec the chunk's immutable properties
 * @param self the server, disk and id of this replica
 * @param promised the replica rejects all lower versions; at least the newest version in its
 *     history
 * @param learner true for a copy of an open chunk, until a recovery source has brought it up to
 *     date
 * @param certainty CERTAIN, UNCERTAIN (a power cut may have lost acknowledged writes) or DAMAGED
 * @param snapshot the chunk's state at a committed serial
 * @param committedSerial the highest serial known to be committed; at least the snapshot's
 * @param tail the records after the snapshot, without payload except for FORGET
 */
public record ReplicaImage(
    ChunkSpec spec,
    Member self,
    long promised,
    boolean learner,
    Certainty certainty,
    Snapshot snapshot,
    long committedSerial,
    List<Mutation> tail) {
  public ReplicaImage {
    tail = List.copyOf(tail);
    long last = snapshot.serial() + tail.size();
    if (committedSerial < snapshot.serial() || committedSerial > last) {
      throw new IllegalArgumentException(
          "committed " + committedSerial + " not in " + snapshot.serial() + ".." + last);
    }
  }

  /**
   * The state of a chunk immediately after one serial. It replaces the journal records up to that
   * serial.
   *
   * @param serial the last mutation included
   * @param lengthBytes the chunk's length
   * @param history the newest versions and their first serials, oldest first; never empty
   * @param rows the dedup table, by session
   * @param deadSessions sessions whose new sequences are refused, ascending
   * @param forgottenBelow sessions below this are refused permanently, apart from the exceptions
   * @param forgottenExceptions sessions below {@code forgottenBelow} that were still live when the
   *     others were forgotten, ascending
   * @param fenceFloor the lowest accepted fencing token
   * @param seal present if the chunk is sealed
   */
  public record Snapshot(
      long serial,
      long lengthBytes,
      List<VersionStart> history,
      List<Row> rows,
      List<SessionId> deadSessions,
      long forgottenBelow,
      List<SessionId> forgottenExceptions,
      long fenceFloor,
      Optional<SealPoint> seal) {
    public Snapshot {
      history = List.copyOf(history);
      rows = List.copyOf(rows);
      deadSessions = List.copyOf(deadSessions);
      forgottenExceptions = List.copyOf(forgottenExceptions);
      if (history.isEmpty()) {
        throw new IllegalArgumentException("a chunk without history");
      }
    }

    /** The newest version in the history. The protocol calls it the accepted version. */
    public long accepted() {
      return history.get(history.size() - 1).version();
    }
  }

  /**
   * Where a chunk was sealed.
   *
   * @param serial the serial of the sealing mutation
   * @param lengthBytes the final length
   * @param checksum CRC32C of the whole content; empty until the store has computed it
   */
  public record SealPoint(long serial, long lengthBytes, Optional<Integer> checksum) {
    /** The seal in the form that other nodes use; empty until the checksum is known. */
    public Optional<ChunkSeal> seal() {
      return checksum.map(crc -> new ChunkSeal(serial, lengthBytes, crc));
    }
  }

  /**
   * The deduplication table's entry for one client session.
   *
   * @param floor the lowest sequence number whose answer the client still awaited
   * @param results the results at and above the floor, ordered by sequence number
   */
  public record Row(SessionId session, long floor, List<Result> results) {
    public Row {
      results = List.copyOf(results);
    }
  }

  /**
   * The outcome of a frame, which every retry of it receives.
   *
   * @param sequence the client's sequence number
   * @param kind the requested mutation
   * @param applied false if the frame was aborted and never takes effect
   * @param offset the byte offset at which it was applied
   * @param version the version in which it was assigned its serial
   * @param serial its position in the log
   * @param seals whether it also sealed the chunk
   * @param payloadBytes the length of its payload
   * @param payloadChecksum the CRC32C of its payload
   */
  public record Result(
      long sequence,
      MutationKind kind,
      boolean applied,
      long offset,
      long version,
      long serial,
      boolean seals,
      int payloadBytes,
      int payloadChecksum) {}

  /**
   * Whether the history ends in a committed or pending seal, so the version accepts no more data.
   */
  public boolean endsInSeal() {
    boolean sealed = snapshot.seal().isPresent();
    for (Mutation mutation : tail) {
      sealed = mutation.seals() || (sealed && !mutation.reopens());
    }
    return sealed;
  }

  /** The state of a newly created replica: empty and at version 1. */
  public static ReplicaImage initial(ChunkSpec spec, Member self, Certainty certainty) {
    return committed(spec, self, 1, certainty, emptySnapshot());
  }

  /** The state of a member that has no records after this snapshot. */
  public static ReplicaImage committed(
      ChunkSpec spec, Member self, long promised, Certainty certainty, Snapshot snapshot) {
    return new ReplicaImage(
        spec,
        self,
        promised,
        /* learner= */ false,
        certainty,
        snapshot,
        snapshot.serial(),
        List.of());
  }

  /** The snapshot of a newly created chunk. */
  public static Snapshot emptySnapshot() {
    return new Snapshot(
        0,
        0,
        List.of(new VersionStart(1, 0)),
        List.of(),
        List.of(),
        0,
        List.of(),
        0,
        Optional.empty());
  }
}
