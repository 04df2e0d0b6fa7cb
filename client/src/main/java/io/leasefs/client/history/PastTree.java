package io.leasefs.client.history;

import io.leasefs.client.history.PastReader.Top;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.Versions.Listing;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Undoes the records of a {@link Past}, and so describes a tree as it was. It visits only the
 * changed names and the directories above them.
 */
final class PastTree {
  static final String HIDDEN = "has changes that you may not see";
  static final String WRITTEN = "was written in place later, and its earlier content was not kept";
  static final String REPLACED = "its earlier content " + Choice.NOT_KEPT;
  static final String OPEN = "is open for writing, and may have changed since that time";
  static final String ATTRIBUTES = "its owner, mode, times or other attributes were changed later";

  private final VersionSource source;
  private final Past past;
  private final long atMillis;
  private final Predicate<Version> movable;

  /** By directory, the entries that have kept their name, but have changes at or below them. */
  private final Map<FileId, Map<String, Version>> changedBelow = new HashMap<>();

  private final Map<Name, Version> arrivals = new HashMap<>();
  private final Set<FilePath> taken = new HashSet<>();
  private final Set<FileId> directories = new HashSet<>();
  private final Map<FileId, Choice> files = new HashMap<>();

  /** {@code movable} tells which present names the restore may take for another path. */
  PastTree(VersionSource source, Past past, long atMillis, Predicate<Version> movable) {
    this.source = source;
    this.past = past;
    this.atMillis = atMillis;
    this.movable = movable;
  }

  /** Empty if nothing is known to have been at the path. Call it once. */
  Optional<Choice> choose(FilePath path, Top top) {
    FileId file = top.file();
    if (file == null) {
      return Optional.empty();
    }
    index(file);
    Change departure = top.departure();
    Version stored = top.stored();
    Choice choice =
        stored != null
            ? choose(path, file, stored.isDirectory(), stored, top.untilMillis())
            : departure != null ? departed(path, departure, top.untilMillis()) : null;
    if (choice != null
        && past.records.hidden.stream().anyMatch(id -> source.namesOf(id).isEmpty())) {
      choice.doubting(HIDDEN);
    }
    return Optional.ofNullable(choice);
  }

  private void index(FileId top) {
    source.locate(past.departed());
    source.locate(
        past.edited().stream()
            .flatMap(file -> past.editsOf(file).stream())
            .flatMap(edit -> edit.former().stream())
            .toList());
    for (FileId file : past.arrived()) {
      source.namesOf(file).forEach(name -> name.place().ifPresent(at -> arrivals.put(at, name)));
    }
    Set<FileId> level = new TreeSet<>(past.directories());
    level.addAll(past.edited());
    level.addAll(past.departed()); // Their other names must come back as links to the same copy.
    level.addAll(past.records.hidden);
    Set<FileId> seen = new HashSet<>(Set.of(top));
    while (!level.isEmpty()) {
      level.removeAll(seen);
      seen.addAll(level);
      level = climb(level);
    }
  }

  /** Enters changed files in the directories that have had them all along, and returns those. */
  private Set<FileId> climb(Set<FileId> files) {
    source.locate(files);
    Set<FileId> parents = new TreeSet<>();
    for (FileId file : files) {
      for (Version name : source.namesOf(file)) {
        name.place()
            .filter(place -> !past.hasChanged(place))
            .ifPresent(place -> {
              changedBelow
                  .computeIfAbsent(place.directory(), id -> new TreeMap<>())
                  .put(place.name(), name);
              parents.add(place.directory());
            });
      }
    }
    return parents;
  }

  /** A file that has left its name. One of its later names in the tree can simply go back. */
  private Choice departed(FilePath path, Change departure, long untilMillis) {
    List<Version> names = source.namesOf(departure.file());
    Version name =
        names.stream()
            .min(
                Comparator.comparing((Version one) -> !isFree(one))
                    .thenComparing(one -> !movable.test(one))
                    .thenComparing(one -> !one.place().equals(departure.from()))
                    .thenComparing(one -> one.entry() != departure.entry()))
            .orElse(null);
    boolean free = name != null && isFree(name);
    Choice choice =
        choose(
            path,
            departure.file(),
            departure.directory(),
            name,
            Math.min(untilMillis, departure.millis()));
    choice.departure = departure;
    if (name != null && name.equals(choice.version) && movable.test(name)) {
      choice.needsLink = !free && !name.isDirectory();
      taken.add(name.path());
    }
    if (choice.needsLink) {
      // The master judges the link by the directories that were above the version.
      names.stream()
          .filter(one -> one.isWholeEntry() && one.entry() == departure.entry())
          .forEach(removed -> choice.version = removed);
    }
    return choice;
  }

  private boolean isFree(Version name) {
    return movable.test(name)
        && !taken.contains(name.path())
        && name.place().filter(past::hasChanged).isPresent();
  }

  private Choice choose(
      FilePath path, FileId file, boolean directory, @Nullable Version stored, long untilMillis) {
    Choice choice =
        directory
            ? directory(path, file, stored, untilMillis)
            : file(path, file, stored, untilMillis);
    return past.records.hidden.contains(file) ? choice.doubting(HIDDEN) : choice;
  }

  private Choice directory(FilePath path, FileId id, @Nullable Version stored, long untilMillis) {
    if (!directories.add(id)) {
      return Choice.unknown("its records contradict each other");
    }
    if (stored == null) {
      Optional<Version> snapshot = snapshot(path, id, Math.min(untilMillis, past.firstMillis()));
      if (snapshot.isPresent()) {
        return Choice.of(snapshot.get());
      }
    }
    Choice choice = stored == null ? Choice.ofLostDirectory() : Choice.of(stored);
    if (!past.editsOf(id).isEmpty()) {
      choice.doubting(ATTRIBUTES);
    }
    new TreeMap<>(past.namesIn(id))
        .forEach((name, departure) -> {
          Optional.ofNullable(arrivals.get(new Name(id, name)))
              .ifPresent(now -> choice.stored.put(name, now));
          if (departure.isPresent()) {
            choice.children.put(name, departed(path.child(name), departure.get(), untilMillis));
          } else {
            choice.absent.add(name);
          }
        });
    changedBelow
        .getOrDefault(id, Map.of())
        .forEach((name, child) -> {
          choice.stored.put(name, child);
          choice.children.put(
              name,
              choose(
                  path.child(name), child.status().id(), child.isDirectory(), child, untilMillis));
        });
    return choice;
  }

  /** Only the edits up to the first one that kept the former content matter. */
  private Choice file(FilePath path, FileId file, @Nullable Version stored, long untilMillis) {
    List<Change> edits = past.editsOf(file);
    Optional<Version> former =
        edits.stream()
            .flatMap(edit -> edit.former().stream())
            .flatMap(id -> source.namesOf(id).stream())
            .findFirst();
    Version best = former.orElse(stored);
    String doubt = best == null ? Choice.NOT_KEPT : null;
    if (best != null && !edits.isEmpty()) {
      doubt = reason(edits, former);
    }
    if (doubt != null) {
      long sameUntil = edits.stream().mapToLong(Change::millis).reduce(untilMillis, Math::min);
      Optional<Version> snapshot = snapshot(path, file, sameUntil);
      best = snapshot.orElse(best);
      doubt = snapshot.isPresent() ? null : doubt;
    }
    Choice choice = best == null ? Choice.unknown(Choice.NOT_KEPT) : Choice.of(best);
    choice.file = file;
    choice.linked = stored == null || stored.node().linked();
    Choice otherName = files.put(file, choice);
    if (otherName != null) {
      otherName.linked = true;
      choice.linked = true;
    }
    return doubt == null ? choice : choice.doubting(doubt);
  }

  /** Null if the former content is exactly what the file was before these edits. */
  private static @Nullable String reason(List<Change> edits, Optional<Version> former) {
    Kind first = edits.get(0).kind();
    boolean contentFollows = first == Kind.ATTRIBUTES && edits.size() > 1;
    return switch (contentFollows ? edits.get(1).kind() : first) {
      case REPLACED -> former.isEmpty() ? REPLACED : contentFollows ? ATTRIBUTES : null;
      case ATTRIBUTES -> ATTRIBUTES;
      case OPEN -> OPEN;
      default -> WRITTEN;
    };
  }

  /** The path in a snapshot that was taken after the time, but before the path's next change. */
  private Optional<Version> snapshot(FilePath path, FileId file, long beforeMillis) {
    if (past.records.incomplete.contains(file)
        || source.items(Listing.SNAPSHOTS, path.parent()).isEmpty()) {
      return Optional.empty();
    }
    return source.versions(Listing.SNAPSHOTS, path).stream()
        .filter(one -> one.untilMillis() >= atMillis && one.untilMillis() < beforeMillis)
        .filter(one -> one.createdMillis() <= atMillis)
        .min(Version.OLDEST_FIRST);
  }
}
