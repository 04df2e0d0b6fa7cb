package io.leasefs.client.history;

import io.leasefs.client.history.Step.Kind;
import io.leasefs.client.history.StepPlanner.Existing;
import io.leasefs.client.history.StepPlanner.TrashEntries;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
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
    Version existing = source.current(target).orElse(null);
    Version marked = existing != null && RestoreMark.isOn(existing) ? existing : null;
    LastRemoval removal = new LastRemoval(source, path, marked);
    // Any user can mark a directory. A restore that continued in it would give that user the
    // entries of another user's directory, which may have been private.
    if (existing != null && (marked == null || !removal.hasOwnerOf(marked))) {
      throw LeaseFsException.at(target.text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
    StepPlanner planner = stepPlanner(removal.choice, Moves.none(), Existing.KEEP);
    List<Step> ancestors = recreateAncestors(removal.wallMillis(), planner, removal.choice);
    // Below ancestors from the trash, a move would take the entry out of their own removal.
    boolean moves =
        inPlace()
            && ancestors.stream()
                .allMatch(step -> step.version == null || step.version.store().isLive())
            && (marked == null || removal.isBackAs(marked));
    List<Step> steps =
        planner.plan(target, removal.choice, marked, moves ? TrashEntries.MOVE : TrashEntries.COPY);
    if (marked != null) {
      steps.add(RestoreMark.removeFrom(target));
    } else if (steps.size() > 1) {
      // The first step creates the directory, which stays marked until all others have run.
      steps.add(1, RestoreMark.setOn(target));
      steps.add(RestoreMark.removeFrom(target));
    }
    steps.addAll(0, ancestors);
    return new Plan(target, steps, planner.doubts, marked == null ? removal.countOthers() : 0);
  }

  /** Makes the target equal to one version of the path. */
  public Plan version(Version top) {
    if (top.store().isLive() && !inPlace() && target.isWithin(path)) {
      throw LeaseFsException.invalid(target + ": cannot copy " + path + " into itself");
    }
    return replaceWith(RecursiveRemoval.before(source, top), Moves.none(), top.untilMillis());
  }

  /** Makes the target equal to the path as it was at a time. */
  public Plan at(long wallMillis) {
    PastReader reader = new PastReader(source, wallMillis);
    PastReader.Top top = reader.find(path);
    List<FileId> tops = new ArrayList<>();
    Optional.ofNullable(top.file()).ifPresent(tops::add);
    List<FilePath> trees = inPlace() ? Moves.treesOf(source, path, wallMillis) : List.of(path);
    trees.forEach(tree -> source.current(tree).ifPresent(now -> tops.add(now.status().id())));
    Past past = reader.read(tops);
    Optional<Choice> chosen =
        new PastTree(source, past, wallMillis, name -> inPlace() && name.isLiveIn(trees))
            .choose(path, top);
    if (top.mayBeAnother(wallMillis)
        || (top.file() != null && !past.records.incomplete.isEmpty())) {
      boolean dropsNewer = !inPlace() || source.isVersioned(path);
      chosen = new UnrecordedChanges(source, past, wallMillis, dropsNewer).complete(path, chosen);
    }
    Choice choice =
        chosen
            .filter(one -> one.version != null || !one.children.isEmpty())
            .orElseThrow(() -> nothingKept(wallMillis));
    Moves moves = inPlace() ? Moves.of(source, past, wallMillis, trees, choice) : Moves.none();
    return replaceWith(choice, moves, wallMillis);
  }

  private LeaseFsException nothingKept(long wallMillis) {
    return LeaseFsException.at(
            path.text(),
            ErrorCode.NOT_FOUND,
            "no state from " + Instant.ofEpochMilli(wallMillis) + " is kept")
        .hinting("'leasefs history' lists its states, also those in snapshots");
  }

  private Plan replaceWith(Choice choice, Moves moves, long wallMillis) {
    Version existing = source.current(target).orElse(null);
    Version top = choice.version;
    boolean restoresFile = top != null && !top.isDirectory();
    if (restoresFile && !inPlace() && existing != null && existing.isDirectory()) {
      throw LeaseFsException.at(target.text(), ErrorCode.IS_A_DIRECTORY, "is a directory")
          .hinting("give the path of the new file");
    }
    List<Step> steps = new ArrayList<>();
    StepPlanner planner = stepPlanner(choice, moves, Existing.REPLACE);
    if (existing == null) {
      steps.addAll(recreateAncestors(wallMillis, planner, choice));
    }
    steps.addAll(planner.plan(target, choice, existing, TrashEntries.COPY));
    return new Plan(target, steps, planner.doubts, /* leftInTrash= */ 0);
  }

  /** The steps that recreate the target's missing ancestors as they were then, top down. */
  private List<Step> recreateAncestors(long wallMillis, StepPlanner planner, Choice choice) {
    List<Step> steps = new ArrayList<>();
    FilePath ancestor = target.parent();
    while (!ancestor.isRoot() && source.current(ancestor).isEmpty()) {
      steps.add(0, recreate(ancestor, wallMillis, planner, choice.open));
      ancestor = ancestor.parent();
    }
    return steps;
  }

  private Step recreate(FilePath ancestor, long wallMillis, StepPlanner planner, boolean open) {
    if (!inPlace()) {
      throw ErrorReason.NO_PARENT.at(target.text());
    }
    Optional<Version> former =
        source.all(ancestor).stream()
            .filter(one -> one.isDirectory() && one.untilMillis() >= wallMillis)
            .min(Version.OLDEST_FIRST);
    if (former.isEmpty()) {
      PastReader.Top then = new PastReader(source, wallMillis).find(ancestor);
      if (then.file() == null) { // It may have left in the same millisecond as the path.
        then = new PastReader(source, wallMillis - 1).find(ancestor);
      }
      former =
          Optional.ofNullable(then.file())
              .flatMap(id -> source.namesOf(id).stream().filter(Version::isDirectory).findAny());
      if (former.isEmpty()) {
        return planner.mkdir(ancestor, open, then.departure());
      }
    }
    Version directory = former.get();
    PathChange copy = PathChange.CopyVersion.toNewPath(directory.entry(), directory.path());
    return new Step(Kind.CREATE, ancestor, copy).of(directory);
  }

  private StepPlanner stepPlanner(Choice choice, Moves moves, Existing existing) {
    choice.findOpen(path, target, target.parent());
    return new StepPlanner(source, moves, existing, inPlace(), source.isVersioned(path));
  }

  private boolean inPlace() {
    return path.equals(target);
  }
}
