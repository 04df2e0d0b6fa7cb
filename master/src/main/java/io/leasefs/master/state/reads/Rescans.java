package io.leasefs.master.state.reads;

import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.changes.ChangeRecord;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.LostPositions;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds what a reader must scan in order to skip from its position to the last evicted record below
 * a directory. Where the work for one page does not suffice, it names a whole subtree.
 */
final class Rescans {
  private static final int VISIT_WORK = 4;

  /** Parents come before their children. */
  record Rescan(Inode.Directory directory, boolean subtree) {}

  /** What the reader lacks because it skips the records that are still kept. */
  private final Map<Long, LostPositions> skipped = new HashMap<>();

  private final ChangeLog log;
  private final FileAccess access;
  private final Inode.Directory top;
  private final long position;

  Rescans(ChangeLog log, FileAccess access, Inode.Directory top, long position) {
    this.log = log;
    this.access = access;
    this.top = top;
    this.position = position;
  }

  List<Rescan> find() {
    if (!skipKeptRecords()) {
      return List.of(new Rescan(top, /* subtree= */ true));
    }
    PageWork work = new PageWork();
    List<Rescan> found = new ArrayList<>();
    Deque<Inode.Directory> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      Inode.Directory directory = todo.removeFirst();
      LostPositions lost = lostIn(directory);
      List<Inode.Directory> below = lost.tree() > position ? List.of() : changedIn(directory, work);
      if (lost.tree() > position || work.isUsedUp()) {
        found.add(new Rescan(directory, /* subtree= */ true));
      } else {
        todo.addAll(below);
        if (lost.entries() > position) {
          found.add(new Rescan(directory, /* subtree= */ false));
        }
      }
    }
    return List.copyOf(found);
  }

  private boolean skipKeptRecords() {
    PageWork work = new PageWork();
    for (ChangeRecord change : log.after(position, Long.MIN_VALUE, Set.of(top.id))) {
      if (change.position() > top.lost.below() || work.isUsedUp()) {
        return change.position() > top.lost.below();
      }
      work.add(VISIT_WORK + change.place().ancestors().size());
      change.forEachLoss((id, lost) -> skipped.merge(id, lost, LostPositions::max));
    }
    return true;
  }

  /** The subdirectories with losses. Each is charged here, which bounds the size of the page. */
  private List<Inode.Directory> changedIn(Inode.Directory directory, PageWork work) {
    List<Inode.Directory> changed = new ArrayList<>();
    for (Inode child : directory.subdirectories()) {
      if (work.isUsedUp()) {
        break;
      }
      work.add(VISIT_WORK);
      if (child instanceof Inode.Directory below
          && lostIn(below).below() > position
          && below.isListed()
          && !FeedReads.isStaging(below.nameText())
          && access.permits(below, FileAccess.LIST)) {
        for (Inode at = below; at != null; at = at.parent) {
          work.add(1 + at.name.length);
        }
        work.add(PageWork.ITEM);
        changed.add(below);
      }
    }
    return changed;
  }

  private LostPositions lostIn(Inode.Directory directory) {
    LostPositions more = skipped.get(directory.id);
    return more == null ? directory.lost : directory.lost.max(more);
  }
}
