package io.leasefs.cluster.loopback;

import static io.leasefs.cluster.loopback.TreeCopy.areNested;
import static io.leasefs.cluster.loopback.TreeCopy.isWithin;

import com.google.common.collect.Sets;
import io.leasefs.cluster.loopback.TreeCopy.Entry;
import io.leasefs.cluster.loopback.TreeCopy.Kind;
import io.leasefs.cluster.loopback.TreeCopy.State;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Judges one run of {@code leasefs restore} by copies of the tree. It knows nothing of the trash or
 * of the master's records.
 *
 * @param then the whole tree at the time that was asked for
 * @param before the whole tree just before the command
 * @param after the same just after it, or the target if that lies outside
 * @param lost the states of {@code then} that the cluster need not have kept
 * @param wentWithParent the paths of {@code then} that were removed only as part of a whole tree
 * @param named the paths that the command has reported as not exact
 */
record RestoreOutcome(
    String source,
    String target,
    TreeCopy then,
    TreeCopy before,
    TreeCopy after,
    Predicate<State> lost,
    Predicate<String> wentWithParent,
    Set<String> named) {

  /** Empty if the command did right. */
  List<String> faults() {
    List<String> faults = new ArrayList<>();
    TreeCopy wanted = then.moved(source, target);
    TreeCopy found = after.within(target);
    for (String path : Sets.union(wanted.entries().keySet(), found.entries().keySet())) {
      String expected = describe(path, wanted, found);
      String actual = describe(path, found, wanted);
      if (expected.equals(actual)) {
        continue;
      }
      String difference = "%s is %s, but was %s".formatted(path, actual, expected);
      if (named.stream().noneMatch(top -> isWithin(path, top))) {
        faults.add("not named: " + difference);
      } else if (!mayBeInexact(path)) {
        faults.add("could have been exact: " + difference);
      }
    }
    named.stream()
        .filter(path -> !mayBeInexact(path))
        .forEach(path -> faults.add("named without need: " + path));
    if (source.equals(target)) {
      checkOlderFiles(faults);
      checkOutside(faults);
    }
    return faults;
  }

  /** The number of entries that had to change, and for which no excuse would have been accepted. */
  long demandedChanges() {
    TreeCopy wanted = then.moved(source, target);
    return Sets.union(wanted.entries().keySet(), before.within(target).entries().keySet()).stream()
        .filter(path -> !looks(wanted, path).equals(looks(before, path)) && !mayBeInexact(path))
        .count();
  }

  /** Includes the file's other names, as far as both trees have such a path without an excuse. */
  private String describe(String path, TreeCopy tree, TreeCopy other) {
    Entry entry = tree.entries().get(path);
    List<String> links =
        entry == null
            ? List.of()
            : tree.namesOf(entry.id()).stream()
                .filter(name -> !name.equals(path) && other.entries().containsKey(name))
                .filter(name -> !mayBeInexact(name))
                .toList();
    return looks(tree, path) + (links.isEmpty() ? "" : ", linked to " + links);
  }

  private static String looks(TreeCopy tree, String path) {
    Entry entry = tree.entries().get(path);
    return entry == null ? "absent" : entry.looks();
  }

  private boolean mayBeInexact(String path) {
    String original = isWithin(path, target) ? source + path.substring(target.length()) : path;
    return isLost(original)
        || isForgotten(original)
        || (isBelowLost(original) && hasStayed(original, path))
        || strangers().stream().anyMatch(stranger -> areNested(path, outermostNew(stranger)));
  }

  private boolean isBelowLost(String original) {
    return then.entries().keySet().stream()
        .anyMatch(above -> original.startsWith(above + "/") && isLost(above));
  }

  /**
   * What has taken the place of a lost entry stays with all that it has, also if its parent moves.
   */
  private boolean hasStayed(String original, String path) {
    Entry now = after.entries().get(path);
    return !then.entries().containsKey(original)
        && !before.paths(old -> isSame(old, now)).isEmpty();
  }

  /** A newer directory may stay as a whole if an older file in it has to. */
  private String outermostNew(String path) {
    String parent = path.substring(0, path.lastIndexOf('/'));
    Entry former = then.entries().get(parent);
    boolean wanted = former != null && former.kind() == Kind.DIRECTORY;
    return wanted || !isWithin(parent, target) ? path : outermostNew(parent);
  }

  private boolean isLost(String original) {
    Entry former = then.entries().get(original);
    return former != null && lost.test(former.state());
  }

  /**
   * A lost directory takes with it the names that it still had, even if another hard link keeps the
   * file, and the names of its lost subdirectories.
   */
  private boolean isForgotten(String original) {
    if (wentWithParent.test(original) && isLost(original.substring(0, original.lastIndexOf('/')))) {
      return true;
    }
    return then.entries().keySet().stream()
        .filter(above -> original.startsWith(above + "/"))
        .anyMatch(above -> isLost(above) && isLost(above.substring(0, above.lastIndexOf('/'))));
  }

  /** The older files that have no known place in the tree, which a restore must not remove. */
  private List<String> strangers() {
    TreeCopy inside = then.within(source);
    return after
        .within(target)
        .paths(entry ->
            then.has(entry.id())
                && inside.namesOf(entry.id()).stream().allMatch(this::isForgotten));
  }

  /** Naming a path does not allow the command to remove a file that already existed then. */
  private void checkOlderFiles(List<String> faults) {
    TreeCopy inside = then.within(source);
    for (String path : before.paths(entry -> then.has(entry.id()) && !after.has(entry.id()))) {
      Entry older = Objects.requireNonNull(before.entries().get(path));
      if (inside.namesOf(older.id()).stream().noneMatch(after.entries()::containsKey)) {
        faults.add("removed although it is older: " + path);
      }
    }
  }

  /** Outside the target, only files that were moved in and missing ancestors may appear. */
  private void checkOutside(List<String> faults) {
    for (String path : Sets.union(before.entries().keySet(), after.entries().keySet())) {
      Entry old = before.entries().get(path);
      Entry now = after.entries().get(path);
      boolean allowed =
          old == null
              ? isWithin(target, path)
                  || before.within(target).has(Objects.requireNonNull(now).id())
              : isSame(old, now)
                  || (now != null && then.within(source).entries().containsValue(now));
      if (!allowed && !isWithin(path, target)) {
        faults.add("changed outside: %s is %s, but was %s".formatted(path, now, old));
      }
    }
  }

  /** Leaves out the time, which changes when the master seals an open file for a copy. */
  static boolean isSame(Entry old, @Nullable Entry now) {
    return now != null && old.state().equals(now.state()) && old.hasAttributesOf(now);
  }
}
