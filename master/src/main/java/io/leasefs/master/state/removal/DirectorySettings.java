package io.leasefs.master.state.removal;

import io.leasefs.common.model.Quota;
import io.leasefs.master.state.content.ErasurePolicies;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Treats a directory's quota, erasure policy and snapshot schedule as one set of settings. */
public final class DirectorySettings {
  private record Twins(Inode.Directory former, Inode.Directory restored) {}

  private final InodeTree tree;
  private final ScheduleTable schedules;
  private final ErasurePolicies erasurePolicies;

  public DirectorySettings(
      InodeTree tree, ScheduleTable schedules, ErasurePolicies erasurePolicies) {
    this.tree = tree;
    this.schedules = schedules;
    this.erasurePolicies = erasurePolicies;
  }

  public boolean isSetOn(Inode.Directory directory) {
    return !directory.quota.equals(Quota.NONE)
        || erasurePolicies.isSetOn(directory)
        || schedules.isSetOn(directory);
  }

  /**
   * Passes the settings of each directory below {@code former} to the one at the same place below
   * {@code restored}. None of them may have snapshots or a locked schedule. This visits no files.
   */
  public void passOn(Inode.Directory former, Inode.Directory restored) {
    Deque<Twins> todo = new ArrayDeque<>(List.of(new Twins(former, restored)));
    while (!todo.isEmpty()) {
      Twins parents = todo.removeLast();
      for (Inode old : parents.former.subdirectories()) {
        if (parents.restored.children.get(old.name) instanceof Inode.Directory next
            && !next.holdsSnapshots()) {
          Twins twins = new Twins((Inode.Directory) old, next);
          passOn(twins);
          todo.add(twins);
        }
      }
    }
  }

  private void passOn(Twins twins) {
    if (!twins.restored.quota.equals(twins.former.quota)) {
      tree.setQuota(twins.restored, twins.former.quota);
    }
    erasurePolicies.move(twins.former, twins.restored);
    schedules.move(twins.former, twins.restored);
  }
}
