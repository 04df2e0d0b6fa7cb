package io.leasefs.master.state.changes;

import io.leasefs.common.api.Changes.Kind;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.InodeTable;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/** Records in the order of their positions, with an estimate of the heap that they take. */
final class ChangeQueue {
  /** Checkpoints store the indexes. */
  private static final List<Kind> KINDS =
      List.of(Kind.CREATED, Kind.REMOVED, Kind.MOVED, Kind.REPLACED, Kind.WRITTEN, Kind.ATTRIBUTES);

  /** Logged entries depend on the estimates, because they decide what is evicted. */
  private static final int RECORD_BYTES = 80;

  private static final int PLACE_BYTES = 44;
  private static final int BLOCK_RECORDS = 256;

  /** Consecutive records. Only the last block grows, and the first one is evicted as a whole. */
  private static final class Block {
    final List<ChangeRecord> records = new ArrayList<>();
    long latestMillis = Long.MIN_VALUE;
    long bytes;

    /** The ancestors of the last record's place. */
    Ancestors last = Ancestors.NONE;
  }

  private final List<Block> blocks = new ArrayList<>();
  private long bytes;

  long bytes() {
    return bytes;
  }

  /** What the next record is likely to share. */
  Ancestors lastAncestors() {
    return blocks.isEmpty() ? Ancestors.NONE : blocks.getLast().last;
  }

  void add(ChangeRecord change) {
    if (blocks.isEmpty() || blocks.getLast().records.size() == BLOCK_RECORDS) {
      blocks.add(new Block());
    }
    Block block = blocks.getLast();
    long added = RECORD_BYTES;
    for (Place place : change.places()) {
      added += PLACE_BYTES + place.name().length;
      added += place.ancestors().isSame(block.last) ? 0 : place.ancestors().heapBytes();
      block.last = place.ancestors();
    }
    block.records.add(change);
    block.latestMillis = Math.max(block.latestMillis, change.millis());
    block.bytes += added;
    bytes += added;
  }

  /** Evicts the oldest records until the others fit. */
  void trim(long maxBytes, Consumer<ChangeRecord> evicted) {
    int count = 0;
    for (; bytes > maxBytes; count++) {
      bytes -= blocks.get(count).bytes;
      blocks.get(count).records.forEach(evicted);
    }
    blocks.subList(0, count).clear();
  }

  /** The records after a position. It skips the blocks that have none from after the time. */
  Iterable<ChangeRecord> after(long position, long sinceMillis) {
    return () ->
        blocks.stream()
            .filter(block -> block.latestMillis > sinceMillis)
            .filter(block -> block.records.getLast().position() > position)
            .flatMap(block -> block.records.stream())
            .filter(change -> change.position() > position)
            .iterator();
  }

  void capture(StateSnapshot snapshot) {
    List<List<ChangeRecord>> lists = new ArrayList<>();
    blocks.forEach(
        block -> lists.add(block == blocks.getLast() ? List.copyOf(block.records) : block.records));
    snapshot.addList(lists, ChangeQueue::write);
  }

  /** Writes each number as the difference from the previous record of the block. */
  private static void write(StateSink sink, List<ChangeRecord> block) {
    sink.number(block.size());
    ChangeRecord previous = blank();
    for (ChangeRecord change : block) {
      sink.number(change.position() - previous.position());
      sink.number(change.millis() - previous.millis());
      sink.number(KINDS.indexOf(change.kind()));
      sink.number(change.file() - previous.file());
      sink.flag(change.directory());
      write(sink, change.place(), previous);
      if (change.kind() == Kind.MOVED) {
        write(sink, Objects.requireNonNull(change.origin()), previous);
      }
      sink.number(change.kept() - previous.kept());
      sink.number(change.command() - previous.command());
      previous = change;
    }
  }

  private static void write(StateSink sink, Place place, ChangeRecord previous) {
    place.ancestors().write(sink, previous.place().ancestors());
    sink.bytes(place.name());
  }

  void read(StateSource source, InodeTable inodes) {
    source.repeat(() -> {
      ChangeRecord previous = blank();
      for (long left = source.number(); left > 0; left--) {
        previous = read(source, previous, inodes);
        add(previous);
      }
    });
  }

  private static ChangeRecord read(StateSource source, ChangeRecord previous, InodeTable inodes) {
    long position = previous.position() + source.number();
    long millis = previous.millis() + source.number();
    Kind kind = KINDS.get(Math.toIntExact(source.number()));
    return new ChangeRecord(
        position,
        millis,
        kind,
        previous.file() + source.number(),
        source.flag(),
        readPlace(source, previous, inodes),
        kind == Kind.MOVED ? readPlace(source, previous, inodes) : null,
        previous.kept() + source.number(),
        previous.command() + source.number());
  }

  private static Place readPlace(StateSource source, ChangeRecord previous, InodeTable inodes) {
    return new Place(Ancestors.read(source, previous.place().ancestors(), inodes), source.bytes());
  }

  private static ChangeRecord blank() {
    Place nowhere = new Place(Ancestors.NONE, new byte[0]);
    return new ChangeRecord(0, 0, Kind.CREATED, 0, /* directory= */ false, nowhere, null, 0, 0);
  }
}
