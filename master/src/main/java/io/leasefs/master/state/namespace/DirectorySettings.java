package io.leasefs.master.state.namespace;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Keeps the quotas, erasure policies and schedules of the directories that a restore replaces. */
public final class DirectorySettings {
  private record Twins(Inode.Directory former, Inode.Directory restored) {}

  private DirectorySettings() {}

  /**
   * Passes the settings of each directory below {@code former} to the one at the same place below
   * {@code restored}. None of them may have snapshots or a locked schedule. This visits no files.
   */
  public static void passOn(Namespace namespace, Inode.Directory former, Inode.Directory restored) {
    Deque<Twins> todo = new ArrayDeque<>(List.of(new Twins(former, restored)));
    while (!todo.isEmpty()) {
      Twins parents = todo.removeLast();
      for (Inode old : parents.former.subdirectories()) {
        if (parents.restored.children.get(old.name) instanceof Inode.Directory next
            && !next.holdsSnapshots()) {
          Twins twins = new Twins((Inode.Directory) old, next);
          passOn(namespace, twins);
          todo.add(twins);
        }
      }
    }
  }

  private static void passOn(Namespace namespace, Twins twins) {
    if (!twins.restored.quota.equals(twins.former.quota)) {
      namespace.setQuota(twins.restored, twins.former.quota);
    }
    namespace.erasurePolicies().move(twins.former, twins.restored);
    namespace.schedules().move(twins.former, twins.restored);
  }
}
