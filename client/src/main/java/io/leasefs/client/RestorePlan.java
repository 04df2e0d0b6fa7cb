package io.leasefs.client;

import io.leasefs.client.history.Plan;
import io.leasefs.client.history.Step;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** What a restore will do. Nothing changes until {@link #apply}. Not thread-safe. */
public final class RestorePlan {
  /** What happens at a path. Whatever is replaced or removed goes to the trash. */
  public enum Action {
    CREATE,
    REPLACE,
    REMOVE,
    /** A directory that stays gets its former owner, mode or extended attributes. */
    ADJUST,
    /** A file or directory that was renamed goes back to the path of the change. */
    MOVE
  }

  /**
   * One change.
   *
   * @param entries the files and directories that it affects, as far as the caller can see them
   */
  public record Change(Action action, String path, long entries) {}

  /** A path that is not brought back exactly, with the reason in English. */
  public record Problem(String path, String reason) {}

  private final Plan plan;
  private final Supplier<List<Plan.Doubt>> runner;
  private boolean applied;

  RestorePlan(Plan plan, Supplier<List<Plan.Doubt>> runner) {
    this.plan = plan;
    this.runner = runner;
  }

  /** The changes in their order. Empty if the target is as it should be. */
  public List<Change> changes() {
    List<Change> changes = new ArrayList<>();
    for (Step step : plan.steps()) {
      if (step.kind != Step.Kind.SUPPORT && step.kind != Step.Kind.OPTIONAL) {
        changes.add(new Change(Action.valueOf(step.kind.name()), step.path.text(), step.entries()));
      }
    }
    return changes;
  }

  /** The number of files and directories that the changes of one kind affect. */
  public long count(Action action) {
    return changes().stream().filter(one -> one.action == action).mapToLong(Change::entries).sum();
  }

  /** The part of {@link #count} that {@link #apply} has carried out. */
  public long countDone(Action action) {
    return plan.steps().stream()
        .filter(step -> step.hasSucceeded() && step.kind.name().equals(action.name()))
        .mapToLong(Step::entries)
        .sum();
  }

  /** The problems that are known before any change is tried. */
  public List<Problem> problems() {
    return problems(plan.doubts());
  }

  /** The number of directories that are created with mode 0755, because no version is kept. */
  public long newDirectories() {
    return plan.steps().stream().filter(Step::makesNewDirectory).count();
  }

  /**
   * After a removal on a mount or in a versioned bucket, the number of other trash entries and
   * other files with old versions below the directory.
   */
  public long leftInTrash() {
    return plan.leftInTrash();
  }

  /**
   * Makes the changes, in batches and not atomically. It fails if the target itself cannot be
   * restored, and otherwise continues after a change that fails. To finish an interrupted restore,
   * plan it again.
   *
   * @return all problems; empty if everything came back exactly
   * @throws IllegalStateException if it is called twice
   */
  public List<Problem> apply() {
    if (applied) {
      throw new IllegalStateException("a plan can be applied only once");
    }
    applied = true;
    return problems(runner.get());
  }

  private static List<Problem> problems(List<Plan.Doubt> doubts) {
    return doubts.stream().map(one -> new Problem(one.path().text(), one.reason())).toList();
  }
}
