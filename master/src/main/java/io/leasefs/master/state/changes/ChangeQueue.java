package io.leasefs.master.state.changes;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.common.api.Changes.Kind;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.ValuePool;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;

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

  void read(StateSource source, InodeTree tree, ValuePool<byte[]> names) {
    source.repeat(() -> {
      ChangeRecord previous = blank();
      for (long left = source.number(); left > 0; left--) {
        previous = read(source, previous, tree, names);
        add(previous);
      }
    });
  }

  private static ChangeRecord read(
      StateSource source, ChangeRecord previous, InodeTree tree, ValuePool<byte[]> names) {
    long position = previous.position() + source.number();
    long millis = previous.millis() + source.number();
    long index = source.number();
    checkArgument(index >= 0 && index < KINDS.size(), "unknown kind of change %s", index);
    Kind kind = KINDS.get((int) index);
    long file = previous.file() + source.number();
    Supplier<Place> place =
        () ->
            new Place(
                Ancestors.read(source, previous.place().ancestors(), tree.inodes),
                shared(source.bytes(), file, tree, names));
    return new ChangeRecord(
        position,
        millis,
        kind,
        file,
        source.flag(),
        place.get(),
        kind == Kind.MOVED ? place.get() : null,
        previous.kept() + source.number(),
        previous.command() + source.number());
  }

  /** A running master has one array for each name, so its heap may have no room for copies. */
  private static byte[] shared(byte[] name, long file, InodeTree tree, ValuePool<byte[]> names) {
    Inode inode = tree.inodes.get(file);
    for (Inode entry : inode == null ? List.<Inode>of() : tree.links.entries(inode)) {
      if (Arrays.equals(entry.name, name)) {
        return entry.name;
      }
    }
    return names.share(name);
  }

  private static ChangeRecord blank() {
    Place nowhere = new Place(Ancestors.NONE, new byte[0]);
    return new ChangeRecord(0, 0, Kind.CREATED, 0, /* directory= */ false, nowhere, null, 0, 0);
  }
}
