package io.leasefs.master.state.snapshot.history;

import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.SharedValues;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes or reads one {@link SnapshotHistory}, whose stored copies are among the checkpoint's
 * inodes. A version's numbers are relative to the previous one's, so an instance serves one pass.
 */
public final class HistoryCodec {
  private final SnapshotHistory history;

  /** A version that ends later was open when the checkpoint began. */
  private final long lastEnd;

  private long copy;
  private long origin;
  private long parent;
  private long from;

  private HistoryCodec(SnapshotHistory history) {
    this.history = history;
    this.lastEnd = history.lastEnd;
  }

  public static void captureAll(SharedSnapshots shared, StateSnapshot snapshot) {
    snapshot.add(sink -> {
      sink.number(shared.ids.issued);
      sink.number(shared.histories.size());
    });
    shared.histories.values().forEach(history -> new HistoryCodec(history).capture(snapshot));
  }

  public static void readAll(
      SharedSnapshots shared, SnapshotHistories histories, InodeTable inodes, StateSource source) {
    shared.ids.issued = source.number();
    SharedValues values = new SharedValues();
    for (long left = source.number(); left > 0; left--) {
      var history = histories.newHistory(source.number(), source.number());
      new HistoryCodec(history).read(source, inodes, values);
      histories.load(history);
    }
  }

  private void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> {
      sink.number(history.id);
      sink.number(history.directory);
    });
    snapshot.addList(
        new ArrayList<>(history.slots.subList(0, history.slotCount())), this::writeSlot);
    snapshot.addList(new ArrayList<>(history.changes.marked), StateSink::number);
    snapshot.add(this::writeTables);
  }

  private void read(StateSource source, InodeTable inodes, SharedValues values) {
    long slots = source.number();
    List<List<InodeVersion>> linked = new ArrayList<>();
    for (int slot = 0; slot < slots; slot++) {
      List<InodeVersion> names = readSlot(source, inodes, values, slot, slots);
      if (names.size() == 1) {
        history.add(names);
      } else if (names.size() > 1) {
        linked.add(names);
      }
    }
    // Only now is the number of slots known to be true, so a wrong one allocates little.
    linked.forEach(history::add);
    source.numbers(history.changes.marked::add);
    readTables(source, inodes);
  }

  /** All names of a file are written in the slot of its first. */
  private void writeSlot(StateSink sink, @Nullable InodeVersion version) {
    if (version == null || version.names().getFirst() != version) {
      sink.number(0);
      return;
    }
    List<InodeVersion> names = version.names();
    sink.number(names.size());
    sink.number(version.copy.id - copy);
    sink.number(version.origin - origin);
    sink.number(version.parent - parent);
    sink.number(version.from - from);
    sink.number(version.to > lastEnd ? 0 : version.to - version.from);
    copy = version.copy.id;
    origin = version.origin;
    parent = version.parent;
    from = version.from;
    if (version instanceof InodeVersion.OfDirectory directory) {
      sink.number(directory.entries);
      sink.number(directory.subdirectories);
    }
    for (InodeVersion link : names.subList(1, names.size())) {
      sink.number(link.parent);
      sink.bytes(link.name);
      sink.number(link.slot);
    }
  }

  private List<InodeVersion> readSlot(
      StateSource source, InodeTable inodes, SharedValues values, int slot, long slots) {
    long count = source.number();
    if (count == 0) {
      return List.of();
    }
    copy += source.number();
    origin += source.number();
    parent += source.number();
    from += source.number();
    long duration = source.number();
    Inode stored = inodes.known(copy);
    List<InodeVersion> names = new ArrayList<>();
    if (stored instanceof Inode.Directory) {
      var version =
          new InodeVersion.OfDirectory(history, stored, origin, parent, stored.name, from);
      version.entries = (int) source.number();
      version.subdirectories = (int) source.number();
      names.add(version);
    } else {
      names.add(new InodeVersion(history, stored, origin, parent, stored.name, from));
    }
    names.getFirst().slot = slot;
    while (names.size() < count) {
      long directory = source.number();
      byte[] name = sharedName(inodes, values, directory, source.bytes());
      var link = new InodeVersion(history, stored, origin, directory, name, from);
      link.slot = (int) source.number();
      if (link.slot <= slot || link.slot >= slots) {
        throw new IllegalStateException("inode " + copy + " has a name in slot " + link.slot);
      }
      names.add(link);
    }
    if (duration != 0) {
      names.forEach(name -> name.to = from + duration);
      history.lastEnd = Math.max(history.lastEnd, from + duration);
    }
    return Collections.unmodifiableList(names);
  }

  /** As in a running master, versions share a name with each other and with the live link. */
  private static byte[] sharedName(
      InodeTable inodes, SharedValues values, long directory, byte[] name) {
    Inode entry =
        inodes.get(directory) instanceof Inode.Directory live ? live.children.get(name) : null;
    return entry != null ? entry.name : values.names.share(name);
  }

  private void writeTables(StateSink sink) {
    sink.flag(history.staged);
    sink.number(history.changes.unchangedSince);
    sink.number(history.changes.pathBytesBelow);
    sink.number(history.ownedByOpen.lengthBytes());
    sink.number(history.ownedByOpen.storedBytes());
    sink.number(history.changes.scans.size());
    history.changes.scans.forEach((directory, after) -> {
      sink.number(directory);
      sink.bytes(after);
    });
    sink.pairs(history.unswept);
    sink.number(history.snapshots.size());
    for (SnapshotView snapshot : history.snapshots.values()) {
      sink.number(snapshot.root.id);
      sink.number(snapshot.ordinal);
      sink.number(snapshot.firstId);
      sink.number(snapshot.slotCount);
      sink.number(snapshot.ownedBytes);
    }
  }

  private void readTables(StateSource source, InodeTable inodes) {
    history.staged = source.flag();
    history.changes.unchangedSince = source.number();
    history.changes.pathBytesBelow = (int) source.number();
    history.ownedByOpen = new SnapshotHistory.Owned(source.number(), source.number());
    source.repeat(() -> history.changes.scans.put(source.number(), source.bytes()));
    source.repeat(() -> history.sweepLater(source.number(), source.number()));
    for (long left = source.number(); left > 0; left--) {
      Inode.Directory root = InodeCodec.directory(inodes, source.number());
      var snapshot =
          new SnapshotView(history, root, source.number(), source.number(), (int) source.number());
      snapshot.ownedBytes = source.number();
      history.snapshots.put(snapshot.ordinal, snapshot);
    }
  }
}
