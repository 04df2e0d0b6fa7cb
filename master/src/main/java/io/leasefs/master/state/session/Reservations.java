package io.leasefs.master.state.session;

import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SortedSetMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The ranges of chunk handles that client sessions have reserved for small files. */
public final class Reservations {
  /**
   * The first file id of a reservation for a copy on write. It is the root's, so no client can
   * commit that handle as a small file.
   */
  public static final long FOR_COPY = 0;

  /** A session that reserves more loses its oldest reservation. */
  public static final int MAX_PER_SESSION = 64;

  /** Replicas left by older reservations wait in quarantine like any other unknown replica. */
  static final int MAX_ENDED = 4096;

  /** What the reservations say about a replica whose chunk is not in the chunk table. */
  public enum Status {
    /** The chunk may still be committed, so the replica must be kept. */
    ACTIVE,
    /** The chunk can never be committed, so the replica is garbage. */
    ENDED,
    /** No known reservation covers the replica. */
    NONE
  }

  private final NavigableMap<Long, Reserved> active = new TreeMap<>();
  private final NavigableMap<Long, Reserved> ended = new TreeMap<>();
  private final SortedSetMultimap<SessionId, Long> bySession =
      MultimapBuilder.hashKeys().treeSetValues().build();

  private Consumer<ChunkHandle> onCopyEnded = _ -> {};

  Reservations() {}

  /** Reports the handle of each reservation {@link #FOR_COPY} that ends. */
  public void onCopyEnded(Consumer<ChunkHandle> listener) {
    onCopyEnded = listener;
  }

  public void add(Reserved reservation) {
    active.put(reservation.firstChunk(), reservation);
    SortedSet<Long> owned = bySession.get(reservation.session());
    owned.add(reservation.firstChunk());
    if (owned.size() > MAX_PER_SESSION) {
      release(reservation.session(), owned.first());
    }
  }

  /** Ends a reservation; does nothing unless the session holds it. */
  public void release(SessionId session, long firstChunk) {
    if (!bySession.remove(session, firstChunk)) {
      return;
    }
    Reserved released = Objects.requireNonNull(active.remove(firstChunk));
    addEnded(released);
    if (released.firstFile() == FOR_COPY) {
      onCopyEnded.accept(new ChunkHandle(firstChunk));
    }
  }

  /** Whether the handle is in a reservation that is known to have ended. */
  public boolean hasEnded(ChunkHandle chunk) {
    return find(ended, chunk).isPresent();
  }

  void addEnded(Reserved reservation) {
    ended.put(reservation.firstChunk(), reservation);
    if (ended.size() > MAX_ENDED) {
      ended.pollFirstEntry();
    }
  }

  void endSession(SessionId session) {
    List.copyOf(bySession.get(session)).forEach(firstChunk -> release(session, firstChunk));
  }

  /**
   * After a log rollback: the lost entries may have committed any reserved chunk, so none is known
   * to be garbage.
   */
  public void clear() {
    active.clear();
    ended.clear();
    bySession.clear();
  }

  /** The handles that are reserved for copies on write. */
  public List<ChunkHandle> copies() {
    return active.values().stream()
        .filter(one -> one.firstFile() == FOR_COPY)
        .map(one -> new ChunkHandle(one.firstChunk()))
        .toList();
  }

  public Optional<Reserved> findActive(ChunkHandle chunk) {
    return find(active, chunk);
  }

  /**
   * A reservation covers only its own servers. After an undetected log rollback, another server may
   * hold a committed chunk with the same handle.
   */
  public Status status(ChunkHandle chunk, ServerId server) {
    if (covers(active, chunk, server)) {
      return Status.ACTIVE;
    }
    return covers(ended, chunk, server) ? Status.ENDED : Status.NONE;
  }

  Set<SessionId> owners() {
    return bySession.keySet();
  }

  private static boolean covers(
      NavigableMap<Long, Reserved> table, ChunkHandle chunk, ServerId server) {
    List<Placement> places = find(table, chunk).map(Reserved::placements).orElse(List.of());
    return Loops.any(places, place -> place.server().equals(server));
  }

  private static Optional<Reserved> find(NavigableMap<Long, Reserved> table, ChunkHandle chunk) {
    Map.Entry<Long, Reserved> below = table.floorEntry(chunk.value());
    return below != null && chunk.value() - below.getKey() < below.getValue().count()
        ? Optional.of(below.getValue())
        : Optional.empty();
  }

  void write(StateSink sink) {
    sink.list(active.values(), one -> write(sink, one));
    sink.list(ended.values(), one -> write(sink, one));
  }

  static void write(StateSink sink, Reserved reservation) {
    sink.number(reservation.session().value());
    sink.number(reservation.firstChunk());
    sink.number(reservation.firstFile());
    sink.number(reservation.count());
    writePlacements(sink, reservation.placements());
  }

  static void writePlacements(StateSink sink, List<Placement> placements) {
    sink.list(
        placements,
        place -> {
          sink.text(place.server().name());
          sink.text(place.disk().text());
          sink.number(place.incarnation());
          sink.number(place.session().value());
        });
  }

  void readFrom(StateSource source) {
    source.list(() -> readOne(source)).forEach(this::add);
    source.list(() -> readOne(source)).forEach(one -> ended.put(one.firstChunk(), one));
  }

  static Reserved readOne(StateSource source) {
    return new Reserved(
        new SessionId(source.number()),
        source.number(),
        source.number(),
        (int) source.number(),
        readPlacements(source));
  }

  static List<Placement> readPlacements(StateSource source) {
    return source.list(() ->
        new Placement(
            new ServerId(source.text()),
            new DiskId(source.text()),
            source.number(),
            new SessionId(source.number())));
  }
}
