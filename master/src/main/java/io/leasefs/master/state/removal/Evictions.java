package io.leasefs.master.state.removal;

import com.google.common.collect.Iterables;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.inode.RetainedTable.Charge;
import io.leasefs.master.state.inode.RetainedTable.Kind;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;

/**
 * Chooses the expendable versions that leave the trash early: first the short-lived ones, then the
 * others, each from the oldest. Results are the ordinals of trash entries. It must not be kept
 * beyond a read of the state.
 */
public final class Evictions {
  /** Some versions, and the ordinal after which the search continues. */
  public record Page(List<Long> deletions, long last) {}

  /** A number of evicted versions, and the time at which the last of them had been removed. */
  public record Total(long count, long lastRemovedMillis) {
    Total plus(Total other) {
      return new Total(count + other.count, Math.max(lastRemovedMillis, other.lastRemovedMillis));
    }
  }

  private final RetainedTable retained;
  private final CoreTables core;
  private final EvictionTable evicted;

  public Evictions(CoreTables core, EvictionTable evicted) {
    this.core = core;
    this.evicted = evicted;
    this.retained = core.tree.retained;
  }

  /** The number of expendable versions. */
  public long count() {
    return retained.expendableCount();
  }

  /** The versions that were removed after this time, and have been evicted. */
  public Total evictedOfRemovalsAfter(long wallMillis) {
    return evicted.removedAfter(wallMillis);
  }

  /** The total length of the expendable versions. */
  public long expendableBytes() {
    return RetainedTable.bytes(core.lookup.root(), Kind.EXPENDABLE);
  }

  /** Starts a query for the disk space that deletions free. */
  public Reclaimable reclaimable() {
    return new Reclaimable(core);
  }

  /** The versions by which the cluster has more than this many. */
  public List<Long> overCount(long allowed, int limit) {
    int excess = Math.clamp(retained.expendableCount() - allowed, 0, limit);
    return retained.evictable().stream().limit(excess).map(Charge::ordinal).toList();
  }

  /**
   * The temporary names of files that live on under another name, once they have been in the trash
   * for a while. Clients cannot cache a file until those are gone. Visits at most {@code limit}
   * versions.
   */
  public Page temporaryNames(long after, long wallMillis, int limit) {
    List<Long> chosen = new ArrayList<>();
    long last = after;
    Inode.Directory root = core.lookup.root();
    Charge start = new Charge(root, root, Kind.EXPENDABLE, after + 1, /* shortLived= */ true, 0);
    for (Charge charge : Iterables.limit(retained.evictable().tailSet(start), limit)) {
      Trash.Entry entry = Objects.requireNonNull(core.trash.withOrdinal(charge.ordinal()));
      if (!charge.shortLived() || wallMillis - entry.deletedMillis() < Trash.SHORT_LIFE_MILLIS) {
        break;
      }
      last = charge.ordinal();
      if (charge.root() instanceof Inode.Link link && core.lookup.isVisible(link.file)) {
        chosen.add(last);
      }
    }
    return new Page(chosen, last);
  }

  /** The versions that exceed quotas. Directories above another such directory wait for it. */
  public List<Long> overQuota(int limit) {
    List<Inode.Directory> directories = new ArrayList<>(retained.overLimit());
    NavigableSet<Long> above = new TreeSet<>();
    for (Inode.Directory directory : directories) {
      for (Inode at = retained.above(directory); at != null; at = retained.above(at)) {
        above.add(at.id);
      }
    }
    List<Long> chosen = new ArrayList<>();
    for (Inode.Directory directory : directories) {
      int room = limit - chosen.size();
      if (room > 0 && !above.contains(directory.id)) {
        chosen.addAll(
            first(nextBelow(directory, room), RetainedTable.excessBytes(directory), room));
      }
    }
    return chosen;
  }

  /** The first versions whose lengths add up to at least this much. */
  private static List<Long> first(Collection<Charge> versions, long bytes, int limit) {
    List<Long> chosen = new ArrayList<>();
    long left = bytes;
    for (Charge version : versions) {
      if (left <= 0 || chosen.size() == limit) {
        break;
      }
      chosen.add(version.ordinal());
      left -= version.bytes();
    }
    return chosen;
  }

  /** Enters only the directories that have expendable bytes, and visits no other files. */
  private Collection<Charge> nextBelow(Inode.Directory top, int limit) {
    NavigableSet<Charge> next = new TreeSet<>(RetainedTable.EVICTION_ORDER);
    Deque<Inode.Directory> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      Inode.Directory directory = todo.removeLast();
      directory.subdirectories().forEach(child -> addIfExpendable(todo, child));
      for (Charge charge : retained.shortLivedWithOrigin(directory)) {
        if (!offer(next, charge, limit)) {
          break;
        }
      }
      for (Charge charge : retained.withOrigin(directory)) {
        if (charge.root() instanceof Inode.Directory) {
          addIfExpendable(todo, charge.root());
        } else if (charge.isKeptFile()) {
          break;
        } else if (charge.kind() == Kind.EXPENDABLE
            && !offer(next, charge, limit)
            && charge.root() instanceof Inode.File) {
          break;
        }
      }
    }
    return next;
  }

  /** Keeps the first {@code limit} charges, and returns whether this one is among them. */
  private static boolean offer(NavigableSet<Charge> first, Charge charge, int limit) {
    first.add(charge);
    return first.size() <= limit || !first.removeLast().equals(charge);
  }

  private static void addIfExpendable(Deque<Inode.Directory> todo, Inode inode) {
    if (RetainedTable.bytes(inode, Kind.EXPENDABLE) > 0) {
      todo.add((Inode.Directory) inode);
    }
  }
}
