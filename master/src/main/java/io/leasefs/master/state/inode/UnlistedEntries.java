package io.leasefs.master.state.inode;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.master.state.chunk.ChunkTable;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;

/** The entries with the name of an unfinished put, which totals include and snapshots leave out. */
public final class UnlistedEntries {
  private final Set<Inode> entries = new LinkedHashSet<>();

  void linked(Inode entry) {
    if (Names.startsHidden(entry.name)) {
      entries.add(entry);
    }
  }

  void unlinked(Inode entry) {
    if (Names.startsHidden(entry.name)) {
      entries.remove(entry);
    }
  }

  /** The result is valid until the tree changes. */
  public Totals totals(InodeTree tree) {
    Totals totals = new Totals();
    for (Inode entry : entries) {
      Usage usage = tree.usage(entry);
      if (entry.parent != null) {
        totals.entries.add(entry.parent);
        totals.subdirectories.add(entry.parent, entry instanceof Inode.Directory ? 1 : 0);
      }
      for (Inode at = entry.parent; at != null; at = at.isListed() ? at.parent : null) {
        totals.below.merge(at, usage, (a, b) -> ChunkTable.sum(a, b, 1));
      }
    }
    return totals;
  }

  /** Subtracts these entries, and the one that holds snapshots, from a directory's counts. */
  public static final class Totals {
    private final Multiset<Inode> entries = HashMultiset.create();
    private final Multiset<Inode> subdirectories = HashMultiset.create();
    private final Map<Inode, Usage> below = new HashMap<>();

    public int listedEntries(Inode.Directory directory) {
      return directory.children.size() - entries.count(directory) - holders(directory);
    }

    public int listedSubdirectories(Inode.Directory directory) {
      return directory.subdirectoryCount() - subdirectories.count(directory) - holders(directory);
    }

    public Usage listedUsage(Inode.Directory directory) {
      Usage unlisted = below.get(directory);
      return unlisted == null ? directory.usage : ChunkTable.sum(directory.usage, unlisted, -1);
    }

    private static int holders(Inode.Directory directory) {
      return directory.snapshotHolder() == null ? 0 : 1;
    }
  }
}
