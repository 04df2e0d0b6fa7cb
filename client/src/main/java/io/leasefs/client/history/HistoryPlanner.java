package io.leasefs.client.history;

import io.leasefs.client.history.Step.Kind;
import io.leasefs.client.history.StepPlanner.Existing;
import io.leasefs.client.history.StepPlanner.TrashEntries;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Plans the restore of one path to a target, which may be that path. It changes nothing.
 *
 * <p>Each public method first chooses what the target is to hold, as a {@link Choice}. A {@link
 * StepPlanner} then lists the changes that lead there.
 */
public final class HistoryPlanner {
  private final VersionSource source;
  private final FilePath path;
  private final FilePath target;

  public HistoryPlanner(VersionSource source, FilePath path, FilePath target) {
    if (path.isWithin(target) && !path.equals(target)) {
      throw LeaseFsException.invalid(
          target + ": contains " + path + ", so it cannot be the target", "name a new path");
    }
    this.source = source;
    this.path = path;
    this.target = target;
  }

  /** Undoes the last removal, or finishes an interrupted attempt at that. It replaces nothing. */
  public Plan lastRemoval() {
    Optional<Version> existing = source.current(target);
    Optional<RestoreMark> mark = existing.filter(Version::isDirectory).flatMap(RestoreMark::of);
    if (mark.isPresent() && hasOwnerOfRemoved(existing.get(), mark.get())) {
      return resume(existing.get(), mark.get());
    }
    LastRemoval removal = new LastRemoval(source, path);
    if (existing.isPresent()) {
      throw LeaseFsException.at(target.text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
    return undo(removal);
  }

  /** Makes the target equal to one version of the path. */
  public Plan version(Version top) {
    if (top.store().isLive() && !inPlace() && target.isWithin(path)) {
      throw LeaseFsException.invalid(target + ": cannot copy " + path + " into itself");
    }
    Choice choice = RemovalPolicy.choice(top, path, RemovalPolicy.removedWith(source, top));
    return replaceWith(choice, top.untilMillis());
  }

  /** Makes the target equal to the path as it was at a time. */
  public Plan at(long wallMillis) {
    Choice choice =
        new TimePolicy(source, wallMillis, target)
            .choose(path)
            .orElseThrow(() ->
                LeaseFsException.at(
                        path.text(),
                        ErrorCode.NOT_FOUND,
                        "no version from " + Instant.ofEpochMilli(wallMillis) + " is kept")
                    .hinting("'leasefs history' lists the versions"));
    boolean evicted =
        source.all(path).stream()
            .anyMatch(
                one -> one.createdMillis() <= wallMillis && one.lacksEvictedSince(wallMillis));
    return replaceWith(evicted ? choice.doubting(Choice.EVICTED) : choice, wallMillis);
  }

  private Plan undo(LastRemoval removal) {
    List<Version> series = removal.series();
    Choice choice = removal.choice(series);
    List<Step> ancestors = recreateAncestors(removal.wallMillis());
    // Below recreated ancestors, a move would take the entry out of their own removal.
    TrashEntries entries = inPlace() && ancestors.isEmpty() ? TrashEntries.MOVE : TrashEntries.COPY;
    StepPlanner planner = stepPlanner(Existing.KEEP);
    List<Step> steps = planner.plan(target, choice, /* existing= */ null, entries);
    if (steps.size() > 1) {
      // The first step creates the directory, which stays marked until all others have run.
      steps.add(1, removal.mark(series).setOn(target));
      steps.add(RestoreMark.removeFrom(target));
    }
    steps.addAll(0, ancestors);
    return new Plan(target, steps, planner.doubts, removal.countOthers(series));
  }

  /**
   * Any user can mark a directory. A restore that continued in it would give that user the entries
   * of another user's directory, which may have been private.
   */
  private boolean hasOwnerOfRemoved(Version marked, RestoreMark mark) {
    return source.versions(Listing.TRASH, path).stream()
        .filter(removed -> removed.isDirectory() && removed.entry() >= mark.first())
        .allMatch(removed -> removed.status().owner().equals(marked.status().owner()));
  }

  /** Adds what an interrupted restore has not brought back yet. */
  private Plan resume(Version marked, RestoreMark mark) {
    // The directory's own entry is still in the trash if that restore copied it.
    Optional<Version> copied =
        source.versions(Listing.TRASH, path).stream()
            .filter(version -> version.entry() == mark.last() && version.isDirectory())
            .findFirst();
    Choice choice = copied.map(Choice::withEntries).orElseGet(Choice::ofLostDirectory);
    RemovalPolicy.with(
        choice, path, RemovalPolicy.between(source, path, mark.first(), mark.last()));
    // The entries that are back already no longer tell when the removal began.
    if (copied.orElse(marked).lacksEvictedSince(0)) {
      choice.doubting(Choice.EVICTED);
    }
    TrashEntries entries = inPlace() && copied.isEmpty() ? TrashEntries.MOVE : TrashEntries.COPY;
    StepPlanner planner = stepPlanner(Existing.KEEP);
    List<Step> steps = planner.plan(target, choice, marked, entries);
    steps.add(RestoreMark.removeFrom(target));
    return new Plan(target, steps, planner.doubts, /* leftInTrash= */ 0);
  }

  private Plan replaceWith(Choice choice, long wallMillis) {
    Version existing = source.current(target).orElse(null);
    Version top = choice.version;
    boolean restoresFile = top != null && !top.isDirectory();
    if (restoresFile && !inPlace() && existing != null && existing.isDirectory()) {
      throw LeaseFsException.at(target.text(), ErrorCode.IS_A_DIRECTORY, "is a directory")
          .hinting("give the path of the new file");
    }
    List<Step> steps = new ArrayList<>();
    if (existing == null) {
      steps.addAll(recreateAncestors(top == null ? wallMillis : top.untilMillis()));
    }
    StepPlanner planner = stepPlanner(Existing.REPLACE);
    steps.addAll(planner.plan(target, choice, existing, TrashEntries.COPY));
    return new Plan(target, steps, planner.doubts, /* leftInTrash= */ 0);
  }

  /** The steps that recreate the target's missing ancestors as they were then, top down. */
  private List<Step> recreateAncestors(long wallMillis) {
    List<Step> steps = new ArrayList<>();
    FilePath ancestor = target.parent();
    while (!ancestor.isRoot() && source.current(ancestor).isEmpty()) {
      steps.add(0, recreate(ancestor, wallMillis));
      ancestor = ancestor.parent();
    }
    return steps;
  }

  private Step recreate(FilePath ancestor, long wallMillis) {
    if (!inPlace()) {
      throw ErrorReason.NO_PARENT.at(target.text());
    }
    Optional<Version> former =
        source.all(ancestor).stream()
            .filter(one -> one.isDirectory() && one.untilMillis() >= wallMillis)
            .min(Version.OLDEST_FIRST);
    if (former.isEmpty() && source.isVersioned(ancestor)) {
      return StepPlanner.mkdir(ancestor); // A versioned bucket keeps only files.
    }
    Version directory = former.orElseThrow(() -> ErrorReason.NO_PARENT.at(target.text()));
    PathChange copy = PathChange.CopyVersion.toNewPath(directory.entry(), directory.path());
    return new Step(Kind.CREATE, ancestor, copy).of(directory);
  }

  private StepPlanner stepPlanner(Existing existing) {
    return new StepPlanner(source, existing, inPlace(), source.isVersioned(path));
  }

  private boolean inPlace() {
    return path.equals(target);
  }
}
