package io.leasefs.tools.torture;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Collections2;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.tools.torture.Reply.Outcome;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the states that a directory can have, given the replies to its changes. There is one until
 * an outcome is unknown. Not thread-safe.
 */
final class Model {
  private Set<Tree> candidates = Set.of(Tree.EMPTY);
  private Operation.@Nullable Write partialWrite;
  private List<Reply> lastReplies = List.of();

  /** The state, which must be certain. */
  Tree tree() {
    checkState(candidates.size() == 1 && partialWrite == null, "uncertain after %s", lastReplies);
    return candidates.iterator().next();
  }

  /** The files that exist in any possible state. */
  Set<String> possibleNames() {
    Set<String> names = new TreeSet<>();
    candidates.forEach(tree -> names.addAll(tree.files().keySet()));
    return names;
  }

  /**
   * Applies changes that ran at the same time. The cost is factorial in their number.
   *
   * @throws Violation if no order of them explains their replies
   */
  void record(List<Reply> concurrent) {
    checkState(partialWrite == null, "no change may follow %s", lastReplies);
    Set<Tree> next = new LinkedHashSet<>();
    for (List<Reply> order : Collections2.permutations(concurrent)) {
      Set<Tree> states = candidates;
      for (Reply reply : order) {
        states = successors(states, reply);
      }
      next.addAll(states);
    }
    if (next.isEmpty()) {
      throw new Violation("the replies " + concurrent + " are impossible in " + candidates);
    }
    candidates = next;
    lastReplies = concurrent;
    for (Reply reply : concurrent) {
      if (reply.change() instanceof Operation.Write write && reply.outcome().isTemporary()) {
        partialWrite = write;
      }
    }
  }

  private static Set<Tree> successors(Set<Tree> states, Reply reply) {
    Set<Tree> next = new LinkedHashSet<>();
    Outcome outcome = reply.outcome();
    for (Tree before : states) {
      if (outcome.isTemporary()) {
        next.add(before);
      }
      try {
        Tree after = applyWithinQuota(reply.change(), before);
        if (outcome == Outcome.APPLIED || outcome == Outcome.UNKNOWN) {
          next.add(after);
        }
      } catch (LeaseFsException expected) {
        if (reply.error().filter(error -> error.code() == expected.code()).isPresent()) {
          next.add(before);
        }
      }
    }
    return next;
  }

  private static Tree applyWithinQuota(Operation change, Tree before) {
    Tree after = change.apply(before);
    if (after.exceedsQuotaSince(before)) {
      throw new LeaseFsException(ErrorCode.QUOTA_EXCEEDED, Tree.SUBDIRECTORY);
    }
    return after;
  }

  /** Allows for the loss of a new file whose first close has not succeeded. */
  void creationMayBeLost(String name) {
    Set<Tree> next = new LinkedHashSet<>(candidates);
    candidates.forEach(tree -> next.add(tree.without(name)));
    candidates = next;
  }

  /** Allows for the trash having been emptied on behalf of another directory. */
  void trashMayBeEmptied() {
    Set<Tree> next = new LinkedHashSet<>(candidates);
    candidates.forEach(tree -> next.add(new Operation.EmptyTrash().apply(tree)));
    candidates = next;
  }

  /**
   * Checks that the observed state is a possible one.
   *
   * @throws Violation with the differences from the closest possible state
   */
  void check(Observation observed) {
    checkClosest(tree -> differences(withPartialWrite(tree, observed), observed));
  }

  /**
   * Checks the files that another interface shows. No write may have failed.
   *
   * @throws Violation with the differences from the closest possible state
   */
  void checkFiles(Map<String, Content> contents) {
    checkState(partialWrite == null, "uncertain after %s", lastReplies);
    checkClosest(tree -> differences(tree.files(), contents));
  }

  private void checkClosest(Function<Tree, List<String>> differences) {
    List<String> closest =
        candidates.stream().map(differences).min(Comparator.comparingInt(List::size)).orElseThrow();
    if (!closest.isEmpty()) {
      throw new Violation(String.join("; ", closest) + ", after " + lastReplies);
    }
  }

  /** Applies as much of a failed write as was observed. */
  private Tree withPartialWrite(Tree tree, Observation observed) {
    Operation.Write write = partialWrite;
    if (write == null || !tree.files().containsKey(write.name())) {
      return tree;
    }
    Content actual = observed.contents().getOrDefault(write.name(), Content.EMPTY);
    Content prefix = write.data().truncate(actual.matchingPrefix(write.offset(), write.data()));
    return new Operation.Write(write.name(), write.offset(), prefix).apply(tree);
  }

  private static List<String> differences(Tree expected, Observation observed) {
    List<String> found = differences(expected.files(), observed.contents());
    if (!expected.snapshots().keySet().equals(observed.snapshots().keySet())) {
      found.add(
          "the snapshots are "
              + observed.snapshots().keySet()
              + ", expected "
              + expected.snapshots().keySet());
    } else {
      observed
          .snapshots()
          .forEach((name, files) ->
              differences(expected.snapshot(name), files)
                  .forEach(each -> found.add("in snapshot " + name + ", " + each)));
    }
    Map<String, Long> trash = Maps.transformValues(expected.trash(), c -> (long) c.length());
    if (!trash.equals(observed.trash())) {
      found.add("the trash has " + observed.trash() + ", expected " + trash);
    }
    if (!expected.quota().equals(observed.quota())) {
      found.add("the quota is " + observed.quota() + ", expected " + expected.quota());
    }
    return found;
  }

  private static List<String> differences(
      Map<String, Content> expected, Map<String, Content> contents) {
    List<String> found = new ArrayList<>();
    for (String name : new TreeSet<>(Sets.union(expected.keySet(), contents.keySet()))) {
      Content wanted = expected.get(name);
      Content actual = contents.get(name);
      if (wanted == null) {
        found.add(name + " exists but should not");
      } else if (actual == null) {
        found.add(name + " is missing");
      } else if (!wanted.equals(actual)) {
        found.add(
            "%s has %s, expected %s, and differs from byte %d on"
                .formatted(name, actual, wanted, actual.matchingPrefix(0, wanted)));
      }
    }
    return found;
  }
}
