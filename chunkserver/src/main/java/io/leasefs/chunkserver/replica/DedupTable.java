package io.leasefs.chunkserver.replica;

import static com.google.common.base.Preconditions.checkState;
import static io.leasefs.chunkserver.replica.ReplicaImage.Result;
import static io.leasefs.chunkserver.replica.ReplicaImage.Row;

import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Mutation;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Records the result of each client write in this chunk, by session and sequence number, so that
 * retries take effect exactly once (protocol, section 5). A chunk belongs to one file, so the key
 * needs no file id.
 *
 * <p>The table includes pending mutations: {@link #append} adds a mutation when it is journaled,
 * {@link #cut} undoes it, and {@link #commit} makes it final. Only a commit drops entries (results
 * that the client has received, and those of dead sessions), so a truncation can always restore the
 * earlier state. The committed state depends only on the committed mutations, so all members of an
 * idle chunk have the same table.
 */
final class DedupTable {
  private final TreeMap<Long, SessionRow> rows = new TreeMap<>();

  /** Maps each ended client session to the serial of the DEAD mutation that recorded its end. */
  private final TreeMap<Long, Long> dead = new TreeMap<>();

  private long forgottenBelow;

  /** Ascending. It has the live sessions of the whole cluster, so it is kept compact. */
  private long[] forgottenExceptions;

  private static final class SessionRow {
    long committedFloor;

    /**
     * The lowest sequence number whose answer the client still awaits, counting pending mutations.
     */
    long floor;

    final TreeMap<Long, Result> results = new TreeMap<>();
  }

  DedupTable(ReplicaImage.Snapshot snapshot) {
    for (Row row : snapshot.rows()) {
      SessionRow own = new SessionRow();
      own.committedFloor = row.floor();
      own.floor = row.floor();
      row.results().forEach(r -> own.results.put(r.sequence(), r));
      rows.put(row.session().value(), own);
    }
    snapshot.deadSessions().forEach(s -> dead.put(s.value(), snapshot.serial()));
    forgottenBelow = snapshot.forgottenBelow();
    forgottenExceptions =
        snapshot.forgottenExceptions().stream().mapToLong(SessionId::value).sorted().toArray();
  }

  /** Returns the committed or pending result of a client's write, or null if there is none. */
  @Nullable Result find(SessionId session, long sequence) {
    SessionRow row = rows.get(session.value());
    return row == null ? null : row.results.get(sequence);
  }

  /**
   * The lowest sequence number whose answer the client still awaits, counting pending mutations.
   */
  long floor(SessionId session) {
    SessionRow row = rows.get(session.value());
    return row == null ? 0 : row.floor;
  }

  /** The serial of the DEAD mutation that recorded the session's end, or 0 if there is none. */
  long deadSince(SessionId session) {
    return dead.getOrDefault(session.value(), 0L);
  }

  /** Whether the session's results were dropped, so that the outcome of its writes is unknown. */
  boolean forgotten(SessionId session) {
    return session.value() < forgottenBelow
        && Arrays.binarySearch(forgottenExceptions, session.value()) < 0;
  }

  /**
   * Whether any entry belongs to a session that is below the watermark and not live, so that a
   * FORGET mutation would drop it.
   */
  boolean worthForgetting(long watermark, List<SessionId> live) {
    if (watermark < forgottenBelow) {
      return false;
    }
    for (long session : rows.headMap(watermark).keySet()) {
      if (Collections.binarySearch(live, new SessionId(session)) < 0) {
        return true;
      }
    }
    for (long session : dead.headMap(watermark).keySet()) {
      if (Collections.binarySearch(live, new SessionId(session)) < 0) {
        return true;
      }
    }
    return false;
  }

  /** Adds a pending mutation that has been assigned its serial. */
  void append(Mutation mutation) {
    switch (mutation.kind()) {
      case WRITE, APPEND, TRUNCATE, SEAL -> appendOfClient(mutation, /* applied= */ true);
      case ABORT -> appendAbort(mutation);
      case DEAD -> dead.putIfAbsent(mutation.detail(), mutation.serial());
      case FORGET, VERSION_START -> {}
    }
  }

  private void appendAbort(Mutation mutation) {
    SessionRow row = row(mutation);
    long target = mutation.offset();
    row.results.put(
        target,
        new Result(
            target,
            MutationKind.ABORT,
            /* applied= */ false,
            0,
            mutation.version(),
            mutation.serial(),
            /* seals= */ false,
            0,
            0));
    if (target != mutation.sequence()) {
      appendOfClient(mutation, /* applied= */ true);
    }
  }

  private void appendOfClient(Mutation mutation, boolean applied) {
    if (mutation.session().value() == 0) {
      return;
    }
    row(mutation)
        .results
        .put(
            mutation.sequence(),
            new Result(
                mutation.sequence(),
                mutation.kind(),
                applied,
                mutation.offset(),
                mutation.version(),
                mutation.serial(),
                mutation.seals(),
                mutation.payloadBytes(),
                mutation.checksums().combined(mutation.payloadBytes(), Frame.PIECE)));
  }

  private SessionRow row(Mutation mutation) {
    SessionRow row = rows.computeIfAbsent(mutation.session().value(), s -> new SessionRow());
    row.floor = Math.max(row.floor, mutation.floor());
    return row;
  }

  /** Makes a mutation final. Must be called in serial order. */
  void commit(Mutation mutation) {
    if (mutation.kind() == MutationKind.FORGET) {
      forget(mutation);
      return;
    }
    if (mutation.session().value() == 0) {
      return;
    }
    SessionRow row = rows.get(mutation.session().value());
    if (row != null && mutation.floor() > row.committedFloor) {
      row.committedFloor = mutation.floor();
      while (!row.results.isEmpty() && row.results.firstKey() < mutation.floor()) {
        row.results.pollFirstEntry();
      }
    }
  }

  private void forget(Mutation mutation) {
    TreeSet<Long> live = new TreeSet<>(decodeSessions(mutation.payload()));
    long watermark = mutation.offset();
    if (watermark < forgottenBelow) {
      return;
    }
    // A forgotten session stays forgotten, even if this FORGET lists it as live.
    live.removeIf(s -> forgotten(new SessionId(s)));
    rows.headMap(watermark).keySet().removeIf(s -> !live.contains(s));
    // Keep sessions declared dead after this FORGET, so that the result does not depend on when a
    // replica learns the commit point.
    dead.headMap(watermark)
        .entrySet()
        .removeIf(e -> e.getValue() <= mutation.serial() && !live.contains(e.getKey()));
    forgottenBelow = watermark;
    forgottenExceptions = live.headSet(watermark).stream().mapToLong(Long::longValue).toArray();
  }

  /**
   * Undoes all mutations above this serial.
   *
   * @param remaining the pending mutations that are kept, in order
   */
  void cut(long serial, Iterable<Mutation> remaining) {
    dead.values().removeIf(s -> s > serial);
    for (SessionRow row : rows.values()) {
      row.results.values().removeIf(r -> r.serial() > serial);
      row.floor = row.committedFloor;
    }
    for (Mutation mutation : remaining) {
      SessionRow row = rows.get(mutation.session().value());
      if (row != null && mutation.session().value() != 0) {
        row.floor = Math.max(row.floor, mutation.floor());
      }
    }
    rows.values().removeIf(r -> r.committedFloor == 0 && r.floor == 0 && r.results.isEmpty());
  }

  /** The table's rows, one per session, without the results after this committed serial. */
  List<Row> rows(long committedSerial) {
    List<Row> out = new ArrayList<>(rows.size());
    for (Map.Entry<Long, SessionRow> entry : rows.entrySet()) {
      SessionRow row = entry.getValue();
      List<Result> results = new ArrayList<>(row.results.size());
      for (Result result : row.results.values()) {
        if (result.serial() <= committedSerial) {
          results.add(result);
        }
      }
      if (!results.isEmpty() || row.committedFloor > 0) {
        out.add(new Row(new SessionId(entry.getKey()), row.committedFloor, results));
      }
    }
    return out;
  }

  /** Sessions with a committed DEAD mutation, in ascending order. */
  List<SessionId> deadSessions(long committedSerial) {
    List<SessionId> out = new ArrayList<>();
    dead.forEach((session, serial) -> {
      if (serial <= committedSerial) {
        out.add(new SessionId(session));
      }
    });
    return out;
  }

  long forgottenBelow() {
    return forgottenBelow;
  }

  List<SessionId> forgottenExceptions() {
    return Arrays.stream(forgottenExceptions).mapToObj(SessionId::new).toList();
  }

  /**
   * Encodes the live client sessions, as big-endian longs, for the mutation that discards the
   * stored results of all others.
   */
  static ByteBuffer encodeSessions(List<SessionId> sessions) {
    ByteBuffer bytes = ByteBuffer.allocate(sessions.size() * Long.BYTES);
    sessions.forEach(s -> bytes.putLong(s.value()));
    return bytes.flip();
  }

  private static List<Long> decodeSessions(ByteBuffer payload) {
    ByteBuffer bytes = payload.duplicate();
    List<Long> sessions = new ArrayList<>(bytes.remaining() / Long.BYTES);
    while (bytes.remaining() >= Long.BYTES) {
      sessions.add(bytes.getLong());
    }
    return sessions;
  }

  /** Checks the invariants that must hold after each step. */
  void invariant(long lastSerial) {
    for (Map.Entry<Long, SessionRow> entry : rows.entrySet()) {
      SessionRow row = entry.getValue();
      checkState(row.floor >= row.committedFloor, "session %s: floor decreased", entry.getKey());
      for (Result result : row.results.values()) {
        if (result.serial() > lastSerial || result.sequence() < row.committedFloor) {
          throw new IllegalStateException(
              "session " + entry.getKey() + ": result out of range: " + result);
        }
      }
    }
  }
}
