package io.leasefs.client.history;

import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The present entries of a target that a restore must not remove, and where the steps so far have
 * moved them. An entry is <em>wanted</em> if it was in the tree at the chosen time. It is
 * <em>foreign</em> if it existed elsewhere then. Each is known by the path that it had before the
 * restore.
 */
final class Moves {
  private static final String ASIDE = ".restoring-";

  /** What an earlier restore has moved from the target's own name to one beside it. */
  final List<Version> leftAside = new ArrayList<>();

  private final Set<FilePath> wanted = new HashSet<>();
  private final Set<FilePath> unplaced = new TreeSet<>();
  private final Set<FileId> wantedFiles = new HashSet<>();

  /** Each with its former path, if it can go back there. */
  private final Map<FilePath, Optional<FilePath>> foreign = new HashMap<>();

  /** The foreign files of which one name can go back. Their other names are newer. */
  private final Set<FileId> returning = new HashSet<>();

  private final Set<FilePath> ancestors = new HashSet<>();
  private final Map<FilePath, FilePath> moved = new HashMap<>();
  private final List<FilePath> trees;
  private final @Nullable Past past;
  private Predicate<Version> unexplained = entry -> false;

  private Moves(List<FilePath> trees, @Nullable Past past) {
    this.trees = trees;
    this.past = past;
  }

  /** For a restore that only copies and removes. */
  static Moves none() {
    return new Moves(List.of(FilePath.ROOT), null);
  }

  /** The target, followed by the names beside it to which interrupted restores have moved it. */
  static List<FilePath> treesOf(VersionSource source, FilePath target, long atMillis) {
    Set<FilePath> trees = new LinkedHashSet<>(List.of(target));
    Optional<Version> parent = target.isRoot() ? Optional.empty() : source.current(target.parent());
    if (parent.isPresent()) {
      Name name = new Name(parent.get().status().id(), target.name());
      for (Change change : source.changesAt(name, atMillis).oldestFirst()) {
        change
            .to()
            .filter(to -> to.name().startsWith(ASIDE + change.file() + "-"))
            .flatMap(to -> source.current(target.parent().child(to.name())))
            .filter(entry -> entry.status().id().equals(change.file()))
            .ifPresent(entry -> trees.add(entry.path()));
      }
    }
    return List.copyOf(trees);
  }

  /** For a restore in place of the state at a time, with the result of {@link #treesOf}. */
  static Moves of(
      VersionSource source, Past past, long atMillis, List<FilePath> trees, Choice top) {
    FilePath target = trees.get(0);
    Moves moves = new Moves(trees, past);
    trees.stream().skip(1).forEach(tree -> source.current(tree).ifPresent(moves.leftAside::add));
    moves.collect(top);
    boolean incomplete = top.doubts.contains(UnrecordedChanges.INCOMPLETE);
    List<Version> arrivals = new ArrayList<>();
    source.current(target).ifPresent(arrivals::add);
    for (FileId file : past.arrived()) {
      source.namesOf(file).stream()
          .filter(name -> name.isLiveIn(trees) && name.place().filter(past::hasChanged).isPresent())
          .forEach(arrivals::add);
    }
    LaterTrees later = new LaterTrees(source, atMillis);
    for (Version entry : arrivals) {
      FileId file = entry.status().id();
      if (entry.createdMillis() <= atMillis
          && !moves.wantedFiles.contains(file)
          && !past.onlyArrived(file)
          && (past.formerName(file).isPresent() || !incomplete)
          && !later.hasBrought(file, past)) {
        moves.addForeign(source, past, entry);
      }
    }
    if (incomplete) {
      // A versioned bucket keeps whatever is replaced in it.
      boolean versioned = source.isVersioned(target);
      moves.unexplained =
          entry ->
              !versioned
                  && !entry.isDirectory()
                  && Math.max(entry.createdMillis(), entry.status().modifiedMillis()) <= atMillis
                  && !moves.wantedFiles.contains(entry.status().id());
    }
    return moves;
  }

  private void collect(Choice choice) {
    Version version = choice.version;
    if (version != null && choice.file != null) {
      wantedFiles.add(choice.file);
    }
    if (version != null && version.isLiveIn(trees) && !choice.needsLink) {
      wanted.add(version.path());
      unplaced.add(version.path());
      addAncestors(version.path());
    }
    choice.children.values().forEach(this::collect);
  }

  private void addForeign(VersionSource source, Past past, Version entry) {
    FileId file = entry.status().id();
    FilePath target = trees.get(0);
    Optional<FilePath> back =
        past.formerName(file)
            .flatMap(source::livePath)
            .filter(
                path -> trees.stream().noneMatch(path::isWithin) && source.current(path).isEmpty())
            .filter(path -> !source.isVersioned(target) || isSameBucket(path, target));
    boolean hasOtherName =
        entry.node().linked()
            && source.namesOf(file).stream()
                .anyMatch(name -> name.store().isLive() && !name.isLiveIn(trees));
    if (back.isPresent() ? returning.add(file) : !hasOtherName) {
      foreign.put(entry.path(), back);
      addAncestors(entry.path());
    }
  }

  private static boolean isSameBucket(FilePath one, FilePath other) {
    return one.names().get(0).equals(other.names().get(0));
  }

  private void addAncestors(FilePath path) {
    FilePath at = path.parent();
    while (ancestors.add(at)) {
      at = at.parent();
    }
  }

  boolean isWanted(Version entry) {
    return entry.store().isLive() && wanted.contains(entry.path());
  }

  /** Whether one of these names of a file stays in the target, so that others can link to it. */
  boolean keepsAny(List<Version> names) {
    return names.stream().anyMatch(name -> isWanted(name) || keepsItsName(name));
  }

  private boolean keepsItsName(Version name) {
    return past != null && name.isLiveIn(trees) && name.place().filter(past::hasChanged).isEmpty();
  }

  boolean undoesRecords() {
    return past != null;
  }

  boolean isForeign(Version entry) {
    return foreign.containsKey(entry.path());
  }

  /** Whether a wanted or foreign entry lies below this directory. */
  boolean isAboveAny(Version directory) {
    return ancestors.contains(directory.path());
  }

  /** Whether the entry is still where it was, and is not known to be newer than the time. */
  boolean mustStay(Version entry) {
    return !hasLeft(entry) && (isWanted(entry) || isForeign(entry) || unexplained.test(entry));
  }

  boolean hasLeft(Version entry) {
    return moved.containsKey(entry.path());
  }

  /** The wanted entries that no step has put in their place. */
  Set<FilePath> unplaced() {
    return unplaced;
  }

  /** Where the entry that had this path is after the steps so far. */
  FilePath pathOf(FilePath original) {
    for (FilePath at = original; !moved.isEmpty() && !at.isRoot(); at = at.parent()) {
      FilePath now = moved.get(at);
      if (now != null) {
        return new FilePath(now.text() + original.text().substring(at.text().length()));
      }
    }
    return original;
  }

  /** Puts a wanted entry at a path whose ancestors are in their places. Empty if it is there. */
  Optional<Step> place(Version entry, FilePath path) {
    unplaced.remove(entry.path());
    return pathOf(entry.path()).equals(path)
        ? Optional.empty()
        : Optional.of(move(Kind.MOVE, entry, path));
  }

  /** Frees the name of an entry that later steps need. */
  Step putAside(Version entry) {
    String name = ASIDE + entry.status().id() + "-" + moved.size();
    return move(Kind.SUPPORT, entry, pathOf(entry.path()).parent().child(name));
  }

  /** Empty if the foreign entry cannot go back. */
  Optional<Step> sendBack(Version entry) {
    return foreign
        .getOrDefault(entry.path(), Optional.empty())
        .map(path -> move(Kind.MOVE, entry, path));
  }

  private Step move(Kind kind, Version entry, FilePath to) {
    Step step = new Step(kind, to, new PathChange.Rename(to, PathChange.Rename.Mode.NO_REPLACE));
    step.subject = pathOf(entry.path());
    moved.put(entry.path(), to);
    return step.of(entry);
  }
}
