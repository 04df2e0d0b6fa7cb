package io.leasefs.master.state.session;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.OperationResult.Reserved;
import io.leasefs.master.state.chunk.ChunkEntryCodec;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The spare chunks. Each stays here until it is added to its file or its lease ends. */
public final class SpareTable {
  public static final int MAX_PER_WRITER = 64;

  private final Map<ChunkHandle, Spare> spares = new TreeMap<>();
  private final SetMultimap<SessionId, ChunkHandle> byHolder = TreeMultimap.create();
  private final Multiset<SessionId> writers = HashMultiset.create();
  private final Reservations reservations;
  private Consumer<ChunkHandle> onChange = _ -> {};

  SpareTable(Reservations reservations) {
    this.reservations = reservations;
  }

  /** Reports each later change of a spare. */
  public void onChange(Consumer<ChunkHandle> listener) {
    onChange = listener;
  }

  public Optional<Spare> find(ChunkHandle chunk) {
    return Optional.ofNullable(spares.get(chunk));
  }

  public List<ChunkHandle> handles() {
    return List.copyOf(spares.keySet());
  }

  public boolean hasRoomFor(SessionId writer) {
    return writers.count(writer) < MAX_PER_WRITER;
  }

  /** Adds or replaces a spare. */
  public void put(Spare spare) {
    onChange.accept(spare.chunk().handle());
    if (spares.put(spare.chunk().handle(), spare) == null) {
      byHolder.put(spare.lease().session(), spare.chunk().handle());
      writers.add(spare.writer());
    }
  }

  /** Removes a spare that has been added to its file. */
  public void remove(Spare spare) {
    onChange.accept(spare.chunk().handle());
    spares.remove(spare.chunk().handle());
    byHolder.remove(spare.lease().session(), spare.chunk().handle());
    writers.remove(spare.writer());
  }

  /** Removes a spare whose lease has ended, and marks its replicas as garbage. */
  public void discard(Spare spare) {
    remove(spare);
    reservations.addEnded(
        new Reserved(
            spare.writer(),
            spare.chunk().handle().value(),
            Reservations.FOR_COPY,
            1,
            spare.placements()));
  }

  void endSession(SessionId holder) {
    List.copyOf(byHolder.get(holder)).forEach(chunk -> discard(find(chunk).orElseThrow()));
  }

  Set<SessionId> holders() {
    return byHolder.keySet();
  }

  void write(StateSink sink) {
    sink.number(spares.size());
    for (Spare spare : spares.values()) {
      ChunkEntryCodec.write(sink, spare.chunk());
      sink.number(spare.writer().value());
      sink.number(spare.predecessor().value());
      sink.number(spare.fenceFloor());
      Reservations.writePlacements(sink, spare.placements());
    }
  }

  void readFrom(StateSource source) {
    for (long left = source.format() >= 10 ? source.number() : 0; left > 0; left--) {
      put(
          new Spare(
              ChunkEntryCodec.read(source),
              new SessionId(source.number()),
              new ChunkHandle(source.number()),
              source.number(),
              Reservations.readPlacements(source)));
    }
  }
}
