package io.leasefs.master.state.trash;

import com.google.common.collect.Iterables;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Deleted files and directories that can be restored, indexed by order, path, time and inode. The
 * kept entries of versioned buckets are found only by inode, by ordinal, and in {@link #kept}.
 */
public final class Trash {
  /**
   * One deletion, identified by its ordinal. {@code user} made it, and is empty without TLS. An
   * {@code expendable} entry may be evicted before it expires. One that is {@code kept} never
   * expires.
   */
  public record Entry(
      long ordinal,
      long inode,
      FilePath path,
      long deletedMillis,
      String user,
      boolean expendable,
      @Nullable Kept kept) {
    public Entry(
        long ordinal,
        long inode,
        FilePath path,
        long deletedMillis,
        String user,
        boolean expendable) {
      this(ordinal, inode, path, deletedMillis, user, expendable, null);
    }

    public static Entry ofExpendable(
        long ordinal, long inode, FilePath path, long deletedMillis, String user) {
      return new Entry(ordinal, inode, path, deletedMillis, user, /* expendable= */ true);
    }

    public static Entry ofKept(
        long ordinal, long inode, FilePath path, long deletedMillis, String user, Kept kept) {
      return new Entry(ordinal, inode, path, deletedMillis, user, /* expendable= */ false, kept);
    }

    /** A key for the index by user. */
    private static Entry ofUser(String user, long ordinal) {
      return new Entry(ordinal, 0, FilePath.ROOT, 0, user, /* expendable= */ false);
    }

    private Entry(long ordinal, long inode, FilePath path, long deletedMillis) {
      this(ordinal, inode, path, deletedMillis, "", /* expendable= */ false);
    }

    public boolean isKept() {
      return kept != null;
    }

    public boolean isMarker() {
      return kept != null && kept.marker;
    }

    public Kept requireKept() {
      return Objects.requireNonNull(kept);
    }

    public Entry withInode(long other) {
      return new Entry(ordinal, other, path, deletedMillis, user, expendable, kept);
    }

    public Entry asNamed() {
      Kept named = new Kept(isMarker(), /* named= */ true, requireKept().directory);
      return ofKept(ordinal, inode, path, deletedMillis, user, named);
    }
  }

  /**
   * What only an old version or a delete marker has.
   *
   * @param named false for its key's null version
   * @param directory the attributes of its directory at the removal
   */
  public record Kept(boolean marker, boolean named, InodeAttributes directory) {
    public static Kept ofFile(boolean named, InodeAttributes directory) {
      return new Kept(/* marker= */ false, named, directory);
    }

    public static Kept ofMarker(boolean named, InodeAttributes directory) {
      return new Kept(/* marker= */ true, named, directory);
    }
  }

  /** The chunks or charges that one step of a deletion handles. Logged entries depend on it. */
  public static final int STEP = 1_000;

  public static final long SHORT_LIFE_MILLIS = 10 * 60_000;

  public final KeptEntries kept = new KeptEntries();

  // Comparator's combinators would cost several calls for each comparison, which cannot be inlined.
  private final NavigableSet<Entry> byOrdinal =
      new TreeSet<>((a, b) -> Long.compare(a.ordinal, b.ordinal));
  private final NavigableSet<Entry> byInode =
      new TreeSet<>((a, b) -> Long.compare(a.inode, b.inode));
  private final NavigableSet<Entry> byPath =
      new TreeSet<>((a, b) -> orByOrdinal(a.path.compareTo(b.path), a, b));
  private final NavigableSet<Entry> byTime =
      new TreeSet<>((a, b) -> orByOrdinal(Long.compare(a.deletedMillis, b.deletedMillis), a, b));
  private final List<NavigableSet<Entry>> indexes = List.of(byOrdinal, byInode, byPath, byTime);

  /** Only the entries that have a user. */
  private final NavigableSet<Entry> byUser =
      new TreeSet<>((a, b) -> orByOrdinal(a.user.compareTo(b.user), a, b));

  private static int orByOrdinal(int order, Entry a, Entry b) {
    return order != 0 ? order : Long.compare(a.ordinal, b.ordinal);
  }

  /** Whether a file was deleted so soon after its creation that it was probably temporary. */
  public static boolean isShortLived(long createdMillis, long deletedMillis) {
    return deletedMillis - createdMillis < SHORT_LIFE_MILLIS;
  }

  public void add(Entry entry) {
    if (entry.isKept()) {
      kept.add(entry);
    } else if (!entry.user.isEmpty()) {
      byUser.add(entry);
    }
    for (NavigableSet<Entry> index : entry.isKept() ? List.of(byInode) : indexes) {
      if (!index.add(entry)) {
        throw new IllegalStateException("duplicate trash entry " + entry);
      }
    }
  }

  public void remove(Entry entry) {
    if (entry.isKept()) {
      kept.remove(entry);
    }
    indexes.forEach(index -> index.remove(entry));
    byUser.remove(entry);
  }

  /** Without the kept entries. */
  public int size() {
    return byOrdinal.size();
  }

  /** The number of old versions and delete markers. */
  public int keptCount() {
    return kept.size();
  }

  /** All entries, including the kept ones. */
  public Iterable<Entry> all() {
    return byInode;
  }

  /** Merges lists that are each in this order. */
  public static Iterable<Entry> newestFirst(List<? extends Iterable<Entry>> lists) {
    return Iterables.mergeSorted(lists, Comparator.comparingLong(Entry::ordinal).reversed());
  }

  public @Nullable Entry ofInode(long inode) {
    Entry entry = byInode.floor(new Entry(0, inode, FilePath.ROOT, 0));
    return entry != null && entry.inode == inode ? entry : null;
  }

  public @Nullable Entry withOrdinal(long ordinal) {
    Entry entry = byOrdinal.floor(new Entry(ordinal, 0, FilePath.ROOT, 0));
    return entry != null && entry.ordinal == ordinal ? entry : kept.withOrdinal(ordinal);
  }

  /** A view of the entries of one path below this ordinal, newest first. */
  public NavigableSet<Entry> at(FilePath path, long ordinal) {
    return byPath
        .subSet(new Entry(0, 0, path, 0), true, new Entry(ordinal, 0, path, 0), false)
        .descendingSet();
  }

  /** Here and below, {@code user} selects one user's entries, or all if it is empty. */
  public @Nullable Entry newestAt(FilePath path, Optional<String> user) {
    Iterable<Entry> versions = Iterables.limit(kept.at(path, Long.MAX_VALUE), STEP);
    for (Entry entry : newestFirst(List.of(at(path, Long.MAX_VALUE), versions))) {
      if (!entry.isMarker() && user.map(entry.user::equals).orElse(true)) {
        return entry;
      }
    }
    return null;
  }

  public OptionalLong oldestMillis() {
    return byTime.isEmpty() ? OptionalLong.empty() : OptionalLong.of(byTime.first().deletedMillis);
  }

  /** The entries from before this wall time among the oldest {@code limit}. */
  public List<Entry> oldest(long wallMillis, Optional<String> user, int limit) {
    Iterable<Entry> all = user.isPresent() ? before(Long.MAX_VALUE, user).descendingSet() : byTime;
    List<Entry> found = new ArrayList<>();
    for (Entry entry : Iterables.limit(all, limit)) {
      if (entry.deletedMillis < wallMillis) {
        found.add(entry);
      }
    }
    return found;
  }

  public List<Entry> removeOlderThan(long wallMillis, Optional<String> user) {
    List<Entry> old =
        user.isPresent()
            ? before(Long.MAX_VALUE, user).stream()
                .filter(entry -> entry.deletedMillis < wallMillis)
                .toList()
            : new ArrayList<>(byTime.headSet(new Entry(0, 0, FilePath.ROOT, wallMillis)));
    if (old.size() == byInode.size()) {
      indexes.forEach(NavigableSet::clear);
      byUser.clear();
    } else {
      old.forEach(this::remove);
    }
    return old;
  }

  /** A view of the entries below this ordinal, newest first. */
  public NavigableSet<Entry> before(long ordinal, Optional<String> user) {
    if (user.isPresent()) {
      Entry first = Entry.ofUser(user.get(), Long.MIN_VALUE);
      Entry end = Entry.ofUser(user.get(), ordinal);
      return byUser.subSet(first, true, end, false).descendingSet();
    }
    return byOrdinal.headSet(new Entry(ordinal, 0, FilePath.ROOT, 0), false).descendingSet();
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(byOrdinal),
        (sink, entry) -> {
          writeRemoval(sink, entry);
          sink.flag(entry.expendable);
        });
  }

  public void captureKept(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(kept.before(Long.MAX_VALUE)),
        (sink, entry) -> {
          writeRemoval(sink, entry);
          sink.flag(entry.isMarker());
          sink.flag(entry.requireKept().named);
          FormerAncestors.writeDirectory(sink, entry.requireKept().directory);
        });
  }

  private static void writeRemoval(StateSink sink, Entry entry) {
    sink.number(entry.ordinal);
    sink.number(entry.inode);
    sink.text(entry.path.text());
    sink.number(entry.deletedMillis);
    sink.text(entry.user);
  }

  public void readKept(StateSource source, InodeTable inodes) {
    for (long left = source.number(); left > 0; left--) {
      add(
          Entry.ofKept(
              source.number(),
              source.number(),
              new FilePath(source.text()),
              source.number(),
              source.text().intern(),
              new Kept(
                  source.flag(), source.flag(), FormerAncestors.readDirectory(source, inodes))));
    }
  }

  public void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      add(
          new Entry(
              source.number(),
              source.number(),
              new FilePath(source.text()),
              source.number(),
              source.format() >= 5 ? source.text() : "",
              source.format() >= 7 && source.flag()));
    }
  }
}
