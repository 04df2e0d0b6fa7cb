package io.leasefs.client.history;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Xattrs;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Plans the restore of one path to a target, which may be that path. It changes nothing. */
public final class HistoryPlanner {
  /**
   * Marks a directory whose removal is not completely undone yet, so that the restore can be
   * repeated. It holds the first and the last ordinal of that removal.
   */
  static final String UNFINISHED = "system.leasefs.restoring";

  private static final Pattern ORDINALS = Pattern.compile("([0-9a-f]{1,16}) ([0-9a-f]{1,16})");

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

  /** Undoes the last removal. It replaces nothing. */
  public Plan lastRemoval() {
    Optional<Version> existing = source.current(target);
    Optional<Matcher> unfinished =
        existing
            .flatMap(version -> version.status().details().xattrs().get(UNFINISHED))
            .map(value -> ORDINALS.matcher(new String(value, UTF_8)))
            .filter(Matcher::matches);
    if (unfinished.isPresent() && existing.get().isDirectory()) {
      long first = Long.parseUnsignedLong(unfinished.get().group(1), 16);
      if (hasOwnerOfRemoved(existing.get(), first)) {
        return resume(existing.get(), first, Long.parseUnsignedLong(unfinished.get().group(2), 16));
      }
    }
    Optional<Version> own = newest(source.versions(Listing.TRASH, path).stream());
    Optional<Version> below = lastOfLostDirectory(own);
    Version last = below.or(() -> own).orElseThrow(this::notInTrash);
    if (existing.isPresent()) {
      throw LeaseFsException.at(target.text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
    List<Version> series =
        below.isPresent()
            ? RemovalPolicy.endingWith(source, path, last)
            : RemovalPolicy.removedWith(source, last);
    Choice choice =
        below.isPresent()
            ? RemovalPolicy.with(new Choice(null), path, series)
            : removal(last, series);
    StepPlanner planner = planner(true, last.untilMillis());
    int first = planner.steps.size();
    // Below recreated ancestors, a move would take the entry out of their own removal.
    boolean move = inPlace() && first == 0;
    planner.plan(target, choice, null, move);
    if (planner.steps.size() > first + 1) {
      long oldest = series.isEmpty() ? last.entry() : series.get(series.size() - 1).entry();
      byte[] range = "%x %x".formatted(oldest, last.entry()).getBytes(UTF_8);
      PathChange mark = new PathChange.SetXattr(Xattrs.NONE.with(UNFINISHED, range), true, true);
      planner.steps.add(first + 1, new Step(Kind.OPTIONAL, target, mark));
      planner.steps.add(unmark());
    }
    long left =
        below.isPresent() || RemovalPolicy.endsSeries(source, last)
            ? RemovalPolicy.countOthers(source, path, series)
            : 0;
    return new Plan(target, planner.steps, planner.doubts, left);
  }

  /**
   * The last old version below the path, if the path was last a directory that has left no trash
   * entry. Old versions outlive that entry, and a gateway removes emptied directories without one.
   */
  private Optional<Version> lastOfLostDirectory(Optional<Version> own) {
    if (!own.map(Version::isDirectory).orElse(true)
        || !source.isVersioned(path)
        || source.current(path).isPresent()) {
      return Optional.empty();
    }
    long after = own.map(Version::entry).orElse(0L);
    return newest(
        source.versions(Listing.TRASH_BELOW, path).stream()
            .filter(entry -> entry.store().kept() && entry.entry() > after));
  }

  private static Optional<Version> newest(Stream<Version> entries) {
    return entries.max(Comparator.comparingLong(Version::entry));
  }

  /**
   * Any user can mark a directory. A restore that continued in it would give that user the entries
   * of another user's directory, which may have been private.
   */
  private boolean hasOwnerOfRemoved(Version marked, long first) {
    return source.versions(Listing.TRASH, path).stream()
        .filter(removed -> removed.isDirectory() && removed.entry() >= first)
        .allMatch(removed -> removed.status().owner().equals(marked.status().owner()));
  }

  private Plan resume(Version existing, long first, long last) {
    Optional<Version> copied =
        source.versions(Listing.TRASH, path).stream()
            .filter(version -> version.entry() == last && version.isDirectory())
            .findFirst();
    Choice choice = copied.map(Choice::withEntries).orElseGet(() -> new Choice(null));
    RemovalPolicy.with(choice, path, RemovalPolicy.between(source, path, first, last));
    // The entries that are back already no longer tell when the removal began.
    if (copied.orElse(existing).lacksEvictedSince(0)) {
      choice.doubting(Choice.EVICTED);
    }
    StepPlanner planner = newPlanner(true);
    planner.plan(target, choice, existing, inPlace() && copied.isEmpty());
    planner.steps.add(unmark());
    return new Plan(target, planner.steps, planner.doubts, 0);
  }

  /** Makes the target equal to one version of the path. */
  public Plan version(Version top) {
    if (top.store().isLive() && !inPlace() && target.isWithin(path)) {
      throw LeaseFsException.invalid(target + ": cannot copy " + path + " into itself");
    }
    return replacing(removal(top, RemovalPolicy.removedWith(source, top)), top.untilMillis());
  }

  private Choice removal(Version top, List<Version> series) {
    Choice choice = RemovalPolicy.with(Choice.withEntries(top), path, series);
    return RemovalPolicy.lacksEvicted(top, series) ? choice.doubting(Choice.EVICTED) : choice;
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
    return replacing(evicted ? choice.doubting(Choice.EVICTED) : choice, wallMillis);
  }

  private Plan replacing(Choice choice, long wallMillis) {
    Version existing = source.current(target).orElse(null);
    Version top = choice.version;
    if (!inPlace()
        && existing != null
        && existing.isDirectory()
        && top != null
        && !top.isDirectory()) {
      throw LeaseFsException.at(target.text(), ErrorCode.IS_A_DIRECTORY, "is a directory")
          .hinting("give the path of the new file");
    }
    StepPlanner planner =
        existing != null
            ? newPlanner(false)
            : planner(false, top == null ? wallMillis : top.untilMillis());
    planner.plan(target, choice, existing, false);
    return new Plan(target, planner.steps, planner.doubts, 0);
  }

  /** Returns a planner whose first steps recreate the missing ancestors, as they were then. */
  private StepPlanner planner(boolean onlyAdds, long wallMillis) {
    List<Step> ancestors = new ArrayList<>();
    for (FilePath at = target.parent();
        !at.isRoot() && source.current(at).isEmpty();
        at = at.parent()) {
      ancestors.add(0, recreate(at, wallMillis));
    }
    StepPlanner planner = newPlanner(onlyAdds);
    planner.steps.addAll(ancestors);
    return planner;
  }

  private StepPlanner newPlanner(boolean onlyAdds) {
    return new StepPlanner(source, onlyAdds, inPlace(), source.isVersioned(path));
  }

  private Step recreate(FilePath ancestor, long wallMillis) {
    Optional<Version> former =
        (inPlace() ? source.all(ancestor) : List.<Version>of())
            .stream()
                .filter(one -> one.isDirectory() && one.untilMillis() >= wallMillis)
                .min(Version.OLDEST_FIRST);
    if (former.isEmpty() && inPlace() && source.isVersioned(ancestor)) {
      return StepPlanner.mkdir(ancestor);
    }
    Version directory = former.orElseThrow(() -> ErrorReason.NO_PARENT.at(target.text()));
    PathChange copy = new PathChange.CopyVersion(directory.entry(), directory.path(), false, false);
    return new Step(Kind.CREATE, ancestor, copy).of(directory);
  }

  private Step unmark() {
    return new Step(Kind.OPTIONAL, target, new PathChange.RemoveXattr(UNFINISHED));
  }

  private LeaseFsException notInTrash() {
    String reason = "not in the trash" + (source.isVersioned(path) ? ", nor an old version" : "");
    LeaseFsException failure = LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, reason);
    Optional<Version> inSnapshot =
        source.versions(Listing.SNAPSHOTS, path).stream().max(Version.OLDEST_FIRST);
    // The trash comes first, because it may have files that are newer than the snapshot.
    List<String> hints = new ArrayList<>();
    if (!source.versions(Listing.TRASH_BELOW, path).isEmpty()) {
      String kept = source.isVersioned(path) ? "there are old versions" : "the trash has entries";
      hints.add(kept + " below it: restore them with --at TIME");
    }
    inSnapshot.ifPresent(version ->
        hints.add(
            "the snapshot "
                + version.store().root()
                + " has it: restore it with --id and that path"));
    return hints.isEmpty() ? failure : failure.hinting(String.join("; ", hints));
  }

  private boolean inPlace() {
    return path.equals(target);
  }
}
