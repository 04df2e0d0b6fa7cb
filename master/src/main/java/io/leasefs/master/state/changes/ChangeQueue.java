package io.leasefs.master.state.changes;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.FluentIterable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.changes.ChangeRecord.Shape;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.ValuePool;
import io.leasefs.master.state.trash.FormerAncestors;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/** Records in the order of their positions, with an estimate of the heap that they take. */
final class ChangeQueue {
  /** Checkpoints store the indexes. */
  private static final List<Kind> KINDS =
      List.of(Kind.CREATED, Kind.REMOVED, Kind.MOVED, Kind.REPLACED, Kind.WRITTEN, Kind.ATTRIBUTES);

  private static final List<Cause> CAUSES =
      List.of(Cause.ORDINARY, Cause.REPLACED, Cause.EXCHANGE, Cause.MARKER, Cause.VERSION);
  private static final List<Shape> SHAPES = List.of(Shape.values());

  /** Logged entries depend on the estimates, because they decide what is evicted. */
  private static final int RECORD_BYTES = 96;

  private static final int PLACE_BYTES = 44;
  private static final int BLOCK_RECORDS = 256;
  private static final int FILTER_BITS = 4_096;

  /** With more ids than this, asking the filter of a block costs more than reading the block. */
  private static final int MAX_FILTERED_IDS = 64;

  /** Consecutive records. Only the last block grows, and the first one is evicted as a whole. */
  private static final class Block {
    final List<ChangeRecord> records = new ArrayList<>();
    long latestMillis = Long.MIN_VALUE;
    long bytes;

    /** The ancestors of the last record's place. */
    Ancestors last = Ancestors.NONE;

    /** A Bloom filter of the records' files and of the directories above them. */
    final BitSet filter = new BitSet(FILTER_BITS);

    void note(long id) {
      filter.set(bit(id, 1));
      filter.set(bit(id, 2));
    }

    boolean mayHave(long id) {
      return filter.get(bit(id, 1)) && filter.get(bit(id, 2));
    }

    private static int bit(long id, int which) {
      return (int) ((id * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - 12 * which)) & (FILTER_BITS - 1);
    }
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
    block.note(change.file());
    long added = RECORD_BYTES + (change.former() == null ? 0L : change.former().acl().sizeBytes());
    for (Place place : change.places()) {
      added += PLACE_BYTES + place.name().length;
      if (!place.ancestors().isSame(block.last)) {
        added += place.ancestors().heapBytes();
        for (int i = 0; i < place.ancestors().size(); i++) {
          block.note(place.ancestors().id(i));
        }
      }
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

  /** See {@link ChangeLog#after}. It skips whole blocks. */
  Iterable<ChangeRecord> after(long position, long sinceMillis, Set<Long> ids) {
    boolean all = ids.isEmpty() || ids.size() > MAX_FILTERED_IDS;
    return FluentIterable.from(tail(blocks, block -> block.records.getLast().position(), position))
        .filter(block -> block.latestMillis > sinceMillis)
        .filter(block -> all || Iterables.any(ids, block::mayHave))
        .transformAndConcat(block -> tail(block.records, ChangeRecord::position, position));
  }

  private static <T> List<T> tail(List<T> sorted, Function<T, Long> key, long after) {
    int found = Collections.binarySearch(Lists.transform(sorted, key::apply), after);
    return sorted.subList(found < 0 ? ~found : found + 1, sorted.size());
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
      sink.number(CAUSES.indexOf(change.cause()));
      sink.flag(change.onlyForFeeds());
      sink.number(change.file() - previous.file());
      sink.number(SHAPES.indexOf(change.shape()));
      write(sink, change.place(), previous);
      if (change.kind() == Kind.MOVED) {
        write(sink, Objects.requireNonNull(change.origin()), previous);
      }
      sink.optional(
          Optional.ofNullable(change.former()), one -> FormerAncestors.writeDirectory(sink, one));
      sink.number(change.amount() - previous.amount());
      sink.number(change.version() - previous.version());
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
    Kind kind = read(source, KINDS);
    Cause cause = read(source, CAUSES);
    boolean onlyForFeeds = source.flag();
    long file = previous.file() + source.number();
    Supplier<Place> place =
        () ->
            new Place(
                Ancestors.read(source, previous.place().ancestors(), tree.inodes, names),
                shared(source.bytes(), file, tree, names));
    return new ChangeRecord(
        position,
        millis,
        kind,
        cause,
        onlyForFeeds,
        file,
        read(source, SHAPES),
        place.get(),
        kind == Kind.MOVED ? place.get() : null,
        source.flag() ? FormerAncestors.readDirectory(source, tree.inodes) : null,
        previous.amount() + source.number(),
        previous.version() + source.number(),
        previous.command() + source.number());
  }

  private static <T> T read(StateSource source, List<T> values) {
    long index = source.number();
    checkArgument(index >= 0 && index < values.size(), "unknown value %s in a change", index);
    return values.get((int) index);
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
    return ChangeRecord.plain(0, 0, Kind.CREATED, 0, Shape.FILE, ChangeLog.NOWHERE);
  }
}
