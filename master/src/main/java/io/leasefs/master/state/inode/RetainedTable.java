package io.leasefs.master.state.inode;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RetainedBytes;
import io.leasefs.master.state.format.StateSnapshot;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Charges deleted files and snapshots to the directories that they came from.
 *
 * <p>The root of each deleted subtree and of each snapshot has an <em>origin</em>, the directory
 * that it is charged to. A directory has totals of the charges at or below it, and they follow it
 * when it is moved or deleted. When an origin is purged, the directory above it takes over.
 */
@SuppressWarnings("EnumOrdinal") // The totals by kind exist only in memory.
public final class RetainedTable {
  /** Why the bytes are still stored. */
  public enum Kind {
    /** In the trash until it expires. */
    TRASH,
    /** In the trash, from which it may be evicted. */
    EXPENDABLE,
    /** Deleted permanently, but a client may still use it. */
    OPEN,
    /** A snapshot, which is charged only for the chunks that it owns. */
    SNAPSHOT,
    /** About to be purged, which may pass its chunks on to snapshots. */
    PURGING
  }

  /**
   * What is charged for one subtree.
   *
   * @param ordinal that of its trash entry, or 0
   * @param shortLived see {@code Trash.isShortLived}
   */
  public record Charge(
      Inode root, Inode.Directory origin, Kind kind, long ordinal, boolean shortLived, long bytes) {
    private Charge with(Inode.Directory newOrigin, long newBytes) {
      return new Charge(root, newOrigin, kind, ordinal, shortLived, newBytes);
    }

    /** Whether this is a file that cannot be evicted. */
    public boolean isKeptFile() {
      return kind != Kind.EXPENDABLE && root instanceof Inode.File;
    }
  }

  private static final Comparator<Charge> OLDEST_FIRST =
      Comparator.comparingLong(Charge::ordinal).thenComparingLong(charge -> charge.root.id);

  public static final Comparator<Charge> EVICTION_ORDER =
      Comparator.comparing((Charge charge) -> !charge.shortLived).thenComparing(OLDEST_FIRST);

  /** The effect of a logged purge depends on this order. */
  private static final Comparator<Charge> BY_ORIGIN =
      Comparator.comparing(Charge::isKeptFile)
          .thenComparing(charge -> charge.root instanceof Inode.File)
          .thenComparing(OLDEST_FIRST);

  private static final int KINDS = Kind.values().length;

  private final NavigableMap<Long, Charge> byRoot = new TreeMap<>();
  private final SetMultimap<Long, Charge> byOrigin =
      MultimapBuilder.treeKeys().treeSetValues(BY_ORIGIN).build();

  /** The expendable charges, without the directories that are the origin of another charge. */
  private final NavigableSet<Charge> evictable = new TreeSet<>(EVICTION_ORDER);

  /** The expendable charges that are short-lived and are not directories, by origin. */
  private final SetMultimap<Long, Charge> shortLived =
      MultimapBuilder.hashKeys().treeSetValues(OLDEST_FIRST).build();

  private int expendableCount;

  /** The directories with an {@link #excessBytes}. */
  private final NavigableSet<Inode.Directory> overLimit =
      new TreeSet<>(Comparator.comparingLong(directory -> directory.id));

  // ---------------------------------------------------------------- reads

  public static long bytes(Inode inode, Kind kind) {
    return inode instanceof Inode.Directory directory && directory.retainedBytes != null
        ? directory.retainedBytes[kind.ordinal()]
        : 0;
  }

  /** The bytes that count against a limit, because the master may not free them. */
  public static long keptBytes(Inode inode) {
    return bytes(inode, Kind.TRASH) + bytes(inode, Kind.OPEN) + bytes(inode, Kind.SNAPSHOT);
  }

  public static RetainedBytes totals(Inode.Directory directory) {
    return new RetainedBytes(
        bytes(directory, Kind.TRASH) + bytes(directory, Kind.EXPENDABLE),
        bytes(directory, Kind.SNAPSHOT),
        bytes(directory, Kind.OPEN));
  }

  /** By how much the expendable versions exceed what the directory's quota leaves them. */
  public static long excessBytes(Inode.Directory directory) {
    Quota quota = directory.quota;
    long allowed = quota.maxBytes() == Quota.UNLIMITED ? Long.MAX_VALUE : quota.maxBytes();
    if (quota.maxRetainedBytes() != Quota.UNLIMITED) {
      allowed = Math.min(allowed, Math.max(0, quota.maxRetainedBytes() - keptBytes(directory)));
    }
    return Math.max(0, bytes(directory, Kind.EXPENDABLE) - allowed);
  }

  public @Nullable Charge of(Inode root) {
    return byRoot.get(root.id);
  }

  /** The inode's parent, or else its origin. */
  public Inode.@Nullable Directory above(Inode inode) {
    if (inode.parent != null) {
      return inode.parent;
    }
    Charge charge = of(inode);
    return charge == null ? null : charge.origin;
  }

  /** Whether the inode is the other one, or is below it through parents and origins. */
  public boolean isWithin(Inode inode, Inode top) {
    Inode at = inode;
    while (at != null && at != top) {
      at = above(at);
    }
    return at != null;
  }

  /**
   * Directories and hard links come first, then expendable files from the oldest, then other files.
   */
  public Collection<Charge> withOrigin(Inode directory) {
    return byOrigin.get(directory.id);
  }

  /** Oldest first, and without directories. */
  public Collection<Charge> shortLivedWithOrigin(Inode directory) {
    return shortLived.get(directory.id);
  }

  /** In {@link #EVICTION_ORDER}. A directory joins them when the entries that it had are gone. */
  public NavigableSet<Charge> evictable() {
    return evictable;
  }

  public int expendableCount() {
    return expendableCount;
  }

  public Collection<Inode.Directory> overLimit() {
    return overLimit;
  }

  // ---------------------------------------------------------------- changes

  /** Replaces any other charge for the same root. */
  public void put(Charge charge) {
    remove(charge.root);
    byRoot.put(charge.root.id, charge);
    byOrigin.put(charge.origin.id, charge);
    if (withOrigin(charge.origin).size() == 1) {
      updateEvictable(of(charge.origin));
    }
    if (charge.kind == Kind.EXPENDABLE) {
      expendableCount++;
      updateEvictable(charge);
      if (isShortLivedFile(charge)) {
        shortLived.put(charge.origin.id, charge);
      }
    }
    add(charge.origin, totalsOf(charge), 1);
  }

  public void remove(Inode root) {
    Charge charge = byRoot.remove(root.id);
    if (charge == null) {
      return;
    }
    byOrigin.remove(charge.origin.id, charge);
    if (!byOrigin.containsKey(charge.origin.id)) {
      updateEvictable(of(charge.origin));
    }
    if (charge.kind == Kind.EXPENDABLE) {
      expendableCount--;
      evictable.remove(charge);
      if (isShortLivedFile(charge)) {
        shortLived.remove(charge.origin.id, charge);
      }
    }
    add(charge.origin, totalsOf(charge), -1);
  }

  private static boolean isShortLivedFile(Charge charge) {
    return charge.shortLived && !(charge.root instanceof Inode.Directory);
  }

  private void updateEvictable(@Nullable Charge charge) {
    if (charge == null || charge.kind != Kind.EXPENDABLE) {
      return;
    }
    if (byOrigin.containsKey(charge.root.id)) {
      evictable.remove(charge);
    } else {
      evictable.add(charge);
    }
  }

  /** Called before an inode is removed from the state. */
  public void purge(Inode inode) {
    passOn(inode, Integer.MAX_VALUE);
    remove(inode);
  }

  /** Moves up to {@code limit} charges from an origin to the directory above it. */
  public void passOn(Inode inode, int limit) {
    Inode.Directory heir = above(inode);
    for (Charge charge : ImmutableList.copyOf(Iterables.limit(withOrigin(inode), limit))) {
      if (heir == null) {
        remove(charge.root);
      } else {
        put(charge.with(heir, charge.bytes));
      }
    }
  }

  /** An inode has entered (1) or is about to leave (-1) its parent. */
  void moved(Inode child, int sign) {
    if (child instanceof Inode.Directory directory && directory.retainedBytes != null) {
      add(child.parent, directory.retainedBytes, sign);
    }
  }

  /** The bytes of an inode have changed, and so have those of the chunks that it owns. */
  void resized(Inode inode, long bytes, long ownedBytes) {
    if (byRoot.isEmpty() || bytes == 0 || inode.holdsSnapshots()) {
      return;
    }
    Inode top = inode;
    while (top.parent != null && !top.parent.holdsSnapshots) {
      top = top.parent;
    }
    Charge old = of(top);
    long change = old == null ? 0 : old.kind == Kind.SNAPSHOT ? ownedBytes : bytes;
    if (old != null && change != 0) {
      put(old.with(old.origin, old.bytes + change));
    }
  }

  /** Called after a directory's quota or totals have changed. */
  void checkLimit(Inode.Directory directory) {
    if (excessBytes(directory) > 0) {
      overLimit.add(directory);
    } else {
      overLimit.remove(directory);
    }
  }

  private static long[] totalsOf(Charge charge) {
    long[] totals =
        charge.root instanceof Inode.Directory directory && directory.retainedBytes != null
            ? directory.retainedBytes.clone()
            : new long[KINDS];
    totals[charge.kind.ordinal()] += charge.bytes;
    return totals;
  }

  private void add(Inode.@Nullable Directory first, long[] change, int sign) {
    for (Inode.Directory at = first; at != null; at = above(at)) {
      long[] totals = at.retainedBytes == null ? new long[KINDS] : at.retainedBytes;
      boolean any = false;
      for (int kind = 0; kind < KINDS; kind++) {
        totals[kind] += sign * change[kind];
        any |= totals[kind] != 0;
      }
      at.retainedBytes = any ? totals : null;
      checkLimit(at);
    }
  }

  // ---------------------------------------------------------------- checkpoint and check

  /** Stores the origins of deleted subtrees. The rest follows from the other tables. */
  public void capture(StateSnapshot snapshot) {
    List<Charge> deleted = new ArrayList<>(byRoot.values());
    deleted.removeIf(charge -> charge.kind == Kind.SNAPSHOT);
    snapshot.addList(
        deleted,
        (sink, charge) -> {
          sink.number(charge.root.id);
          sink.number(charge.origin.id);
        });
  }

  /** Recounts every charge, and the totals of every directory above one. */
  public void invariant(InodeTable inodes, ToLongBiFunction<Inode, Kind> recount) {
    Map<Inode.Directory, long[]> expected = new HashMap<>();
    for (Charge charge : byRoot.values()) {
      if (inodes.get(charge.root.id) != charge.root
          || inodes.get(charge.origin.id) != charge.origin
          || evictable.contains(charge)
              != (charge.kind == Kind.EXPENDABLE && withOrigin(charge.root).isEmpty())
          || charge.bytes != recount.applyAsLong(charge.root, charge.kind)) {
        throw new IllegalStateException("inode " + charge.root.id + ": wrong " + charge);
      }
      for (Inode.Directory at = charge.origin; at != null; at = above(at)) {
        expected.computeIfAbsent(at, _ -> new long[KINDS])[charge.kind.ordinal()] += charge.bytes;
      }
    }
    expected.forEach((directory, totals) -> {
      long[] stored = Objects.requireNonNullElse(directory.retainedBytes, new long[KINDS]);
      if (!Arrays.equals(totals, stored)
          || overLimit.contains(directory) != (excessBytes(directory) > 0)) {
        throw new IllegalStateException("inode " + directory.id + ": wrong retained bytes");
      }
    });
  }
}
