package io.leasefs.master.state.chunk;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.state.format.RecordPages;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Sealed chunks with no lease, change or learner, at about 40 bytes each. A checkpoint stores the
 * records as they are in memory, so their layout is part of the checkpoint format.
 */
final class PackedChunks {
  private static final int SYNCED = 1;
  private static final int SEALED_FOR_EVER = 2;
  private static final int CACHE_SLOTS = 256;

  private record Location(ServerId server, DiskId disk) {}

  private final RecordPages records = new RecordPages();

  /** Every disk that has held a packed chunk. Records refer to a disk by its position here. */
  private final List<Location> locations = new ArrayList<>();

  private final Map<Location, Integer> locationNumbers = new HashMap<>();

  /** Recently used entries. Readers may race to fill a slot, which is safe for immutable values. */
  private final @Nullable ChunkEntry[] cache = new ChunkEntry[CACHE_SLOTS];

  static boolean accepts(ChunkEntry entry) {
    return entry.isSealed()
        && !entry.hasFixedLength()
        && entry.lease().isEmpty()
        && entry.pending().isEmpty()
        && entry.learners().isEmpty()
        && entry.active().primary().isEmpty();
  }

  @Nullable ChunkEntry find(long handle) {
    ChunkEntry cached = cached(handle);
    if (cached != null) {
      return cached;
    }
    RecordPages.Cursor record = records.get(handle);
    return record == null ? null : decode(record);
  }

  /** Reads only the length and the member count. */
  @Nullable Usage usage(long handle) {
    RecordPages.Cursor record = records.get(handle);
    return record == null ? null : ChunkTable.usage(record.number(), record.number());
  }

  List<ChunkHandle> handlesAfter(long handle, int limit) {
    List<ChunkHandle> found = new ArrayList<>();
    records.scan(
        handle, record -> found.size() < limit && found.add(new ChunkHandle(record.key())));
    return found;
  }

  void put(ChunkEntry entry) {
    long handle = entry.handle().value();
    records.put(handle, encode(handle, entry));
    cache[slot(handle)] = null;
  }

  void remove(long handle) {
    records.remove(handle);
    cache[slot(handle)] = null;
  }

  private @Nullable ChunkEntry cached(long handle) {
    ChunkEntry entry = cache[slot(handle)];
    return entry != null && entry.handle().value() == handle ? entry : null;
  }

  private static int slot(long handle) {
    return (int) (handle & (CACHE_SLOTS - 1));
  }

  private byte[] encode(long handle, ChunkEntry entry) {
    StateSink sink = new StateSink();
    ChunkSeal seal = entry.seal().orElseThrow();
    sink.number(seal.lengthBytes());
    sink.list(entry.active().members(), member -> write(sink, handle, member));
    sink.number(seal.serial());
    sink.number(seal.checksum());
    sink.number(entry.active().version());
    sink.number(entry.active().firstSerial());
    sink.list(
        entry.initialMembers(),
        participant -> {
          write(sink, handle, participant.member());
          sink.number(participant.incarnation());
        });
    sink.number(
        (entry.spec().durability() == Durability.SYNCED ? SYNCED : 0)
            | (entry.sealedForEver() ? SEALED_FOR_EVER : 0));
    sink.number(handle - entry.spec().file().value());
    sink.number(entry.spec().capacityBytes());
    sink.number(entry.index());
    sink.number(entry.lastVersion() - entry.active().version());
    sink.number(ChunkEntryCodec.UNUSED);
    return sink.drain();
  }

  /** Loading a checkpoint checks only the framing of records, so a bad value shows here. */
  private ChunkEntry decode(RecordPages.Cursor record) {
    try {
      return decodeFields(record);
    } catch (IllegalArgumentException | IndexOutOfBoundsException e) {
      throw new IllegalStateException("the record of chunk " + record.key() + " is invalid", e);
    }
  }

  private ChunkEntry decodeFields(RecordPages.Cursor record) {
    long handle = record.key();
    long length = record.number();
    Member[] members = new Member[record.count()];
    for (int i = 0; i < members.length; i++) {
      members[i] = readMember(record);
    }
    ChunkSeal seal = new ChunkSeal(record.number(), length, (int) record.number());
    Configuration active =
        new Configuration(record.number(), Optional.empty(), List.of(members), record.number());
    Participant[] initial = new Participant[record.count()];
    for (int i = 0; i < initial.length; i++) {
      initial[i] = new Participant(readMember(record), record.number());
    }
    long flags = record.number();
    ChunkEntry entry =
        new ChunkEntry(
            new ChunkSpec(
                new ChunkHandle(handle),
                new FileId(handle - record.number()),
                record.number(),
                (flags & SYNCED) != 0 ? Durability.SYNCED : Durability.REPLICATED),
            (int) record.number(),
            active.version() + record.number(),
            active,
            List.of(initial),
            Optional.empty(),
            Optional.empty(),
            ChunkContent.fromSeal(Optional.of(seal)),
            (flags & SEALED_FOR_EVER) != 0,
            List.of(),
            OptionalLong.empty());
    cache[slot(handle)] = entry;
    return entry;
  }

  private void write(StateSink sink, long handle, Member member) {
    sink.number(register(new Location(member.server(), member.disk())));
    sink.number(member.replica().value() - handle);
  }

  private Member readMember(RecordPages.Cursor record) {
    Location location = locations.get((int) record.number());
    return new Member(
        location.server, location.disk, new ReplicaId(record.key() + record.number()));
  }

  private int register(Location location) {
    return locationNumbers.computeIfAbsent(
        location,
        added -> {
          locations.add(added);
          return locations.size() - 1;
        });
  }

  void capture(StateSnapshot snapshot) {
    snapshot.addList(
        List.copyOf(locations),
        (sink, location) -> {
          sink.text(location.server.name());
          sink.text(location.disk.text());
        });
    records.capture(snapshot);
  }

  void read(StateSource source) {
    source.repeat(
        () -> register(new Location(new ServerId(source.text()), new DiskId(source.text()))));
    records.read(source);
  }
}
