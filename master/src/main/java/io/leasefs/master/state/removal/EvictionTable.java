package io.leasefs.master.state.removal;

import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.RetainedTable;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Remembers when the entries that were evicted from the trash had been removed, so that users can
 * be told what is missing. It keeps no names, and nothing below feature level 4.
 */
public final class EvictionTable {
  private static final long HOUR_MILLIS = 3_600_000;
  private static final int MAX_HOURS = 1_000;

  /** By the hour of the removal. */
  private final NavigableMap<Long, Evictions.Total> hours = new TreeMap<>();

  /** The last such removal at any depth below each directory, until the directory is purged. */
  private final NavigableMap<Long, Long> lastBelow = new TreeMap<>();

  private final CoreTables core;

  public EvictionTable(CoreTables core) {
    this.core = core;
  }

  /** Call before the entry leaves the trash. */
  void add(Trash.Entry entry) {
    if (!core.level.has(RuleChange.UNDOABLE_REMOVAL)) {
      return;
    }
    RetainedTable retained = core.tree.retained;
    Inode inode = core.lookup.known(entry.inode());
    Inode origin = retained.above(inode);
    // Programs such as git remove temporary names all the time. Only a removed tree misses one.
    if (!(inode instanceof Inode.Link link && core.lookup.isVisible(link.file))) {
      count(new Evictions.Total(1, entry.deletedMillis()));
    } else if (origin == null || core.lookup.isVisible(origin)) {
      return;
    }
    for (Inode at = origin; at != null; at = retained.above(at)) {
      lastBelow.merge(at.id, entry.deletedMillis(), Math::max);
    }
  }

  private void count(Evictions.Total more) {
    hours.merge(more.lastRemovedMillis() / HOUR_MILLIS, more, Evictions.Total::plus);
    if (hours.size() > MAX_HOURS) {
      hours.pollFirstEntry();
    }
  }

  /** Includes the earlier removals of the same hour, if that hour has a later one. */
  Evictions.Total removedAfter(long wallMillis) {
    return hours.tailMap(wallMillis / HOUR_MILLIS).values().stream()
        .filter(hour -> hour.lastRemovedMillis() > wallMillis)
        .reduce(new Evictions.Total(0, 0), Evictions.Total::plus);
  }

  /** Returns 0 if nothing below the directory was evicted. */
  public long lastRemovedMillisBelow(Inode directory) {
    return lastBelow.getOrDefault(directory.id, 0L);
  }

  public void forget(Inode inode) {
    lastBelow.remove(inode.id);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(hours.values()),
        (sink, hour) -> {
          sink.number(hour.count());
          sink.number(hour.lastRemovedMillis());
        });
    snapshot.addPairs(lastBelow);
  }

  public void read(StateSource source) {
    if (source.format() < 13) {
      return;
    }
    source.repeat(() -> count(new Evictions.Total(source.number(), source.number())));
    source.pairs(lastBelow::put);
  }
}
