package io.leasefs.master.state.namespace;

import io.leasefs.master.state.namespace.RetainedTable.Charge;
import io.leasefs.master.state.namespace.RetainedTable.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Chooses the expendable versions that leave the trash early, oldest first. Results are the
 * ordinals of trash entries. It must not be kept beyond a read of the state.
 */
public final class Evictions {
  /** Some versions, and their total length. */
  public record Batch(List<Long> deletions, long bytes) {}

  private final RetainedTable retained;

  public Evictions(Namespace namespace) {
    this.retained = namespace.tree.retained;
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
            first(oldestBelow(directory, room), RetainedTable.excessBytes(directory), room)
                .deletions());
      }
    }
    return chosen;
  }

  /** The versions of the whole cluster whose lengths add up to at least this much. */
  public Batch oldest(long bytes, int limit) {
    return first(retained.expendable(), bytes, limit);
  }

  private static Batch first(Collection<Charge> versions, long bytes, int limit) {
    List<Long> chosen = new ArrayList<>();
    long left = bytes;
    for (Charge version : versions) {
      if (left <= 0 || chosen.size() == limit) {
        break;
      }
      chosen.add(version.ordinal());
      left -= version.bytes();
    }
    return new Batch(chosen, bytes - left);
  }

  /** Enters only the directories that have expendable bytes, and visits no other files. */
  private Collection<Charge> oldestBelow(Inode.Directory top, int limit) {
    NavigableSet<Charge> oldest = new TreeSet<>(RetainedTable.OLDEST_FIRST);
    Deque<Inode.Directory> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      Inode.Directory directory = todo.removeLast();
      directory.subdirectories().forEach(child -> addIfExpendable(todo, child));
      for (Charge charge : retained.withOrigin(directory)) {
        if (charge.root() instanceof Inode.Directory) {
          addIfExpendable(todo, charge.root());
          continue;
        }
        if (charge.isKeptFile()
            || (oldest.size() == limit && charge.ordinal() > oldest.last().ordinal())) {
          break;
        }
        oldest.add(charge);
        if (oldest.size() > limit) {
          oldest.removeLast();
        }
      }
    }
    return oldest;
  }

  private static void addIfExpendable(Deque<Inode.Directory> todo, Inode inode) {
    if (RetainedTable.bytes(inode, Kind.EXPENDABLE) > 0) {
      todo.add((Inode.Directory) inode);
    }
  }
}
