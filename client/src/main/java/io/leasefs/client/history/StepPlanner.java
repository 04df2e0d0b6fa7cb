package io.leasefs.client.history;

import io.leasefs.client.history.Plan.Doubt;
import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Compares a {@link Choice} with what is at the target, and lists the steps between them. */
final class StepPlanner {
  private static final int OWNER_ALL = 0700;
  private static final int OWNER_CHANGES = 0300;
  static final int GROUP_AND_OTHERS = 077;
  static final int NEW_DIRECTORY_MODE = 0755;
  private static final PathChange TO_TRASH =
      new PathChange.Delete(/* recursive= */ true, /* skipTrash= */ false, /* expendable= */ false);

  /** What happens to the files and directories that are at the target already. */
  enum Existing {
    KEEP,
    REPLACE
  }

  /** How whole trash entries come back. */
  enum TrashEntries {
    MOVE,
    COPY
  }

  /**
   * How one directory receives its entries.
   *
   * @param move whether whole trash entries are moved instead of copied
   */
  private record Way(boolean move, boolean keepTime) {}

  /**
   * A name of a file with hard links. Without a copy, the chosen state is there already. A snapshot
   * can have the exact state for only some of the names.
   */
  private record Name(FilePath path, @Nullable Step copy, boolean exact) {}

  private final List<Step> steps = new ArrayList<>();
  final List<Doubt> doubts = new ArrayList<>();
  private final List<Step> links = new ArrayList<>();
  private final List<Step> lastSteps = new ArrayList<>();
  private final Map<FileId, List<Name>> linked = new LinkedHashMap<>();

  /** The new names of files that stay, each after the name by which the file is found. */
  private final List<List<Name>> relinked = new ArrayList<>();

  private final List<Version> emptiedLater = new ArrayList<>();
  private final VersionSource source;
  private final Moves moves;
  private final boolean onlyAdds;
  private final boolean inPlace;
  private final boolean versioned;
  private long linkedNames;

  /** A target inside the restored tree is no part of its own copy. */
  private FilePath skipped = FilePath.ROOT;

  /**
   * If the versions are from a {@code versioned} bucket, which keeps only files, a directory
   * without a version is named only if it comes back with other attributes.
   */
  StepPlanner(
      VersionSource source, Moves moves, Existing existing, boolean inPlace, boolean versioned) {
    this.moves = moves;
    this.versioned = versioned;
    this.source = source;
    this.onlyAdds = existing == Existing.KEEP;
    this.inPlace = inPlace;
  }

  /** Returns the steps in a list that the caller may change. Call it once. */
  List<Step> plan(
      FilePath target, Choice choice, @Nullable Version existing, TrashEntries entries) {
    skipped = target;
    visit(target, choice, existing, new Way(entries == TrashEntries.MOVE, /* keepTime= */ false));
    moves.leftAside.forEach(this::dropUnlessWanted);
    emptiedLater.forEach(this::remove);
    for (FilePath left : moves.unplaced()) {
      doubts.add(new Doubt(moves.pathOf(left), "was elsewhere then, and cannot go back"));
    }
    relinked.forEach(this::link);
    linked.values().forEach(this::link);
    steps.addAll(links);
    steps.addAll(lastSteps);
    return steps;
  }

  private void visit(FilePath path, Choice choice, @Nullable Version found, Way way) {
    Version present = found == null || moves.hasLeft(found) ? null : found;
    boolean needsNoVersion = (versioned && choice.directory) || (onlyAdds && present != null);
    choice.doubts.stream()
        .filter(reason -> !(needsNoVersion && reason.equals(Choice.NOT_KEPT)))
        .forEach(reason -> doubts.add(new Doubt(path, reason)));
    Version wanted = choice.version;
    if (wanted == null && !(choice.directory && (versioned || !choice.children.isEmpty()))) {
      return;
    }
    if (wanted != null && !choice.needsLink && moves.isWanted(wanted)) {
      keep(path, choice, wanted, present, way);
      return;
    }
    if (present != null && onlyAdds && !(choice.directory && present.isDirectory())) {
      return;
    }
    if (present != null && (present.isDirectory() != choice.directory || moves.mustStay(present))) {
      if (!makeRoom(present)) {
        return;
      }
      present = null;
    }
    if (wanted != null && !choice.directory) {
      file(path, choice, wanted, present, way);
    } else if (present == null) {
      newDirectory(path, choice, way);
    } else {
      existingDirectory(path, choice, present, way);
    }
  }

  /** The entry that belongs at the path is in the target already, perhaps under another name. */
  private void keep(
      FilePath path, Choice choice, Version wanted, @Nullable Version present, Way way) {
    if (present != null && !present.path().equals(wanted.path()) && !makeRoom(present)) {
      return;
    }
    moves.place(wanted, path).ifPresent(steps::add);
    if (choice.directory) {
      entries(path, choice, choice.children, choice.stored, wanted.status().mode(), way);
    }
  }

  private void file(
      FilePath path, Choice choice, Version wanted, @Nullable Version existing, Way way) {
    FileId file = Objects.requireNonNull(choice.file);
    if (choice.needsLink || (mayLink(choice) && moves.keepsAny(source.namesOf(file)))) {
      if (existing == null || !existing.status().id().equals(file)) {
        Step copy = bring(path, wanted, existing != null, way);
        relinked.add(
            List.of(new Name(FilePath.ofId(file), null, true), new Name(path, copy, true)));
        linkedNames++;
      }
      return;
    }
    Step step =
        existing != null && wanted.isSameFile(existing)
            ? null
            : bring(path, wanted, existing != null, way);
    if (choice.linked && !leavesTrash(path, wanted, way)) {
      Name name = new Name(path, step, choice.doubts.isEmpty());
      linked.computeIfAbsent(file, id -> new ArrayList<>()).add(name);
      linkedNames += step == null ? 0 : 1;
    } else if (step != null) {
      steps.add(step);
    }
  }

  /** Whether the chosen file may still be in the target under another name. */
  private boolean mayLink(Choice choice) {
    Version version = choice.version;
    return moves.undoesRecords()
        && version != null
        && version.node().linked()
        && version.status().id().equals(choice.file);
  }

  private void link(List<Name> names) {
    Name first =
        Collections.min(
            names,
            Comparator.comparing((Name name) -> !name.exact)
                .thenComparing(name -> name.copy != null));
    if (first.copy != null) {
      steps.add(first.copy);
    }
    names.stream().filter(name -> !name.equals(first)).forEach(name -> link(first, name));
  }

  private void link(Name first, Name name) {
    if (name.copy != null && name.copy.change instanceof PathChange.CopyVersion copy) {
      if (name.copy.kind == Kind.REPLACE) {
        links.add(new Step(Kind.SUPPORT, name.path, TO_TRASH).after(first.copy));
      }
      FilePath from = copy.entry() == 0 ? moves.pathOf(copy.source()) : copy.source();
      var instead =
          new PathChange.CopyVersion(
              copy.entry(), from, /* replace= */ false, copy.keepParentTime());
      PathChange link = new PathChange.CreateLink(first.path, Optional.of(instead));
      Step linked = new Step(name.copy.kind, name.path, link).after(first.copy);
      linked.version = name.copy.version; // If the copy is not exact, none of its names is.
      links.add(linked);
    }
  }

  private void newDirectory(FilePath path, Choice choice, Way way) {
    Version wanted = choice.version;
    if (wanted == null) {
      steps.add(mkdir(path, versioned && choice.open, choice.departure));
      Way below = new Way(/* move= */ false, /* keepTime= */ false);
      choice.children.forEach((name, child) -> visit(path.child(name), child, null, below));
      return;
    }
    Step made = bring(path, wanted, /* replace= */ false, way);
    steps.add(made);
    boolean moved = leavesTrash(path, wanted, way);
    if (!moved && inPlace && wanted.node().hasSettings()) {
      doubts.add(new Doubt(path, "its quota, erasure coding policy or schedule is not restored"));
    }
    SortedMap<String, Choice> children = moved ? choice.children : children(path, choice);
    int mode = wanted.status().mode();
    Step unlock = null;
    if (!children.isEmpty() && (mode & OWNER_CHANGES) != OWNER_CHANGES) {
      // The master may make the directory private, so no rights are given to others here.
      unlock = new Step(Kind.OPTIONAL, path, mode(OWNER_ALL));
      steps.add(unlock);
    }
    long linksBefore = linkedNames;
    Way below = new Way(moved, /* keepTime= */ true);
    children.forEach((name, child) -> visit(path.child(name), child, null, below));
    if (linkedNames > linksBefore) {
      lastSteps.add(new Step(Kind.SUPPORT, path, timeOf(wanted)));
    }
    if (unlock != null) {
      Step lock = new Step(Kind.SUPPORT, path, mode(mode)).after(unlock);
      lock.modeFrom = made;
      lastSteps.add(lock);
    }
  }

  /** Makes another directory equal to the chosen one. */
  private void existingDirectory(FilePath path, Choice choice, Version existing, Way way) {
    Optional<List<Version>> listed = source.children(existing);
    if (listed.isEmpty()) {
      if (!choice.doubts.contains(Choice.UNLISTED)) {
        doubts.add(new Doubt(path, Choice.UNLISTED));
      }
      return;
    }
    Version wanted = choice.version;
    Change left = choice.departure;
    if (wanted == null
        && versioned
        && (left == null || !left.file().equals(existing.status().id()))) {
      Step.difference(path, existing.status(), left).ifPresent(doubts::add);
    }
    boolean adjusts =
        wanted != null && !onlyAdds && !wanted.status().id().equals(existing.status().id());
    int mode =
        wanted != null && adjusts
            ? adjust(path, wanted.status(), existing.status())
            : existing.status().mode();
    Map<String, Version> present = new HashMap<>();
    listed.get().forEach(entry -> present.put(entry.path().name(), entry));
    SortedMap<String, Choice> children = children(path, choice);
    boolean allKnown = wanted == null ? versioned : !choice.doubts.contains(Choice.UNLISTED);
    if (allKnown && !onlyAdds) {
      present.keySet().stream()
          .filter(name -> !children.containsKey(name))
          .forEach(choice.absent::add);
    }
    boolean changes = entries(path, choice, children, present, mode, way);
    if (wanted != null
        && adjusts
        && (changes || !wanted.status().modifiedTime().equals(existing.status().modifiedTime()))) {
      lastSteps.add(new Step(Kind.OPTIONAL, path, timeOf(wanted)));
    }
  }

  /** Changes the entries of a directory that stays. Returns whether that needs any step. */
  private boolean entries(
      FilePath path,
      Choice choice,
      SortedMap<String, Choice> children,
      Map<String, Version> present,
      int mode,
      Way way) {
    int start = steps.size();
    long laterBefore = linkedNames + emptiedLater.size();
    for (String name : new TreeSet<>(choice.absent)) {
      dropUnlessWanted(present.get(name));
    }
    Way below = new Way(way.move, onlyAdds);
    children.forEach((name, child) -> visit(path.child(name), child, present.get(name), below));

    boolean changes = steps.size() > start || linkedNames + emptiedLater.size() > laterBefore;
    if (changes && (mode & OWNER_CHANGES) != OWNER_CHANGES) {
      Step unlock = new Step(Kind.OPTIONAL, path, mode(mode | OWNER_ALL));
      steps.add(start, unlock);
      lastSteps.add(new Step(Kind.SUPPORT, path, mode(mode)).after(unlock));
    }
    return changes;
  }

  /**
   * Gives a directory its former attributes, as far as {@link FormerAccess} allows. Returns its new
   * mode.
   */
  private int adjust(FilePath path, FileStatus wanted, FileStatus existing) {
    FormerAccess access = FormerAccess.of(wanted, existing);
    int mode = access.mode();
    String group = access.group();
    if (!access.isThatOf(wanted)) {
      doubts.add(new Doubt(path, "is not opened to more users; it was " + Step.access(wanted)));
    }
    if (!access.acl().equals(existing.acl())) {
      Acl whole = access.acl().withAccess(access.acl().accessOr(mode));
      steps.add(new Step(Kind.ADJUST, path, new PathChange.SetAcl(whole)));
    }
    if (mode != existing.mode()) {
      steps.add(new Step(Kind.ADJUST, path, mode(mode)));
    }
    if (!wanted.owner().equals(existing.owner()) || !group.equals(existing.group())) {
      PathChange owner = new PathChange.SetOwner(Optional.of(wanted.owner()), Optional.of(group));
      steps.add(new Step(Kind.ADJUST, path, owner));
    }
    if (!wanted.fileDefaults().equals(existing.fileDefaults())) {
      steps.add(new Step(Kind.ADJUST, path, new PathChange.SetFileDefaults(wanted.fileDefaults())));
    }
    Xattrs then = wanted.details().xattrs().filter(name -> !name.startsWith(Changes.CURSOR_PREFIX));
    Xattrs now =
        existing.details().xattrs().filter(name -> !name.startsWith(Changes.CURSOR_PREFIX));
    if (!wanted.details().xattrsHidden() && !then.equals(now)) {
      for (String name : now.names()) {
        if (!then.names().contains(name)) {
          steps.add(new Step(Kind.ADJUST, path, new PathChange.RemoveXattr(name)));
        }
      }
      for (String name : then.names()) {
        Xattrs one = then.filter(name::equals);
        if (!one.equals(now.filter(name::equals))) {
          steps.add(new Step(Kind.ADJUST, path, PathChange.SetXattr.createOrReplace(one)));
        }
      }
    }
    return mode;
  }

  /** All entries that the chosen directory is to have. */
  private SortedMap<String, Choice> children(FilePath path, Choice choice) {
    SortedMap<String, Choice> children = new TreeMap<>(choice.children);
    if (choice.version != null) {
      Optional<List<Version>> listed = source.children(choice.version);
      if (listed.isEmpty() && !choice.doubts.contains(Choice.UNLISTED)) {
        choice.doubting(Choice.UNLISTED);
        doubts.add(new Doubt(path, Choice.UNLISTED));
      }
      for (Version child : listed.orElse(List.of())) {
        if (!choice.absent.contains(child.path().name())) {
          children.putIfAbsent(child.path().name(), Choice.of(child));
        }
      }
    }
    source.locate(
        children.values().stream()
            .filter(this::mayLink)
            .map(one -> Objects.requireNonNull(one.file))
            .toList());
    if (!inPlace) {
      children.values().removeIf(one -> one.version != null && one.version.path().equals(skipped));
    }
    return children;
  }

  /** Frees the name of an entry for another one. Returns false if the entry has to stay. */
  private boolean makeRoom(Version entry) {
    if (moves.isWanted(entry)) {
      steps.add(moves.putAside(entry));
      return true;
    }
    if (moves.isAboveAny(entry) && !moves.isForeign(entry)) {
      steps.add(moves.putAside(entry));
    }
    return drop(entry);
  }

  private void dropUnlessWanted(@Nullable Version entry) {
    if (entry != null && !moves.hasLeft(entry) && !moves.isWanted(entry)) {
      drop(entry);
    }
  }

  /** Takes an entry out of the target, now or after all moves. Returns false if it has to stay. */
  private boolean drop(Version entry) {
    if (moves.isForeign(entry)) {
      return sendBack(entry);
    }
    if (moves.isAboveAny(entry)) {
      emptiedLater.add(entry);
      return true;
    }
    return remove(entry);
  }

  private boolean sendBack(Version entry) {
    Optional<Step> back = moves.sendBack(entry);
    back.ifPresentOrElse(
        steps::add,
        () ->
            doubts.add(
                new Doubt(
                    moves.pathOf(entry.path()),
                    "stays, because it existed elsewhere then, and cannot go back there")));
    return back.isPresent();
  }

  private boolean remove(Version existing) {
    FilePath path = moves.pathOf(existing.path());
    List<FilePath> below = new ArrayList<>();
    if (!addDescendants(existing, below) || moves.mustStay(existing)) {
      doubts.add(new Doubt(path, "stays, because not all of it is known to be newer"));
      return false;
    }
    List<Step> removals = new ArrayList<>();
    if (source.isVersioned(path)) {
      // The master removes only small trees from a versioned bucket in one change.
      below.forEach(one -> removals.add(new Step(Kind.SUPPORT, one, TO_TRASH)));
    }
    Step step = new Step(Kind.REMOVE, path, TO_TRASH);
    step.entries += below.size();
    removals.add(step);
    removals.forEach(one -> one.needsMoves = moves.isAboveAny(existing));
    return steps.addAll(removals);
  }

  /** Adds each directory after its entries. Returns false if something has to stay. */
  private boolean addDescendants(Version version, List<FilePath> paths) {
    boolean removable = true;
    if (version.isDirectory()) {
      for (Version child : source.children(version).orElse(List.of())) {
        if (moves.isForeign(child) && !moves.hasLeft(child)) {
          removable &= sendBack(child);
        } else if (!moves.hasLeft(child)) {
          removable &= !moves.mustStay(child) && addDescendants(child, paths);
          paths.add(moves.pathOf(child.path()));
        }
      }
    }
    return removable;
  }

  /** Creates a directory of which no version is kept. */
  Step mkdir(FilePath path, boolean open, @Nullable Change departure) {
    if (!open) {
      doubts.add(new Doubt(path, "is created with mode 0700, because it may have been private"));
    }
    int mode = open ? NEW_DIRECTORY_MODE : OWNER_ALL;
    Step step = new Step(Kind.CREATE, path, new PathChange.Mkdir(/* parents= */ false, mode));
    step.departure = departure;
    return step;
  }

  private static Step bring(FilePath path, Version wanted, boolean replace, Way way) {
    if (leavesTrash(path, wanted, way)) {
      Step step =
          new Step(Kind.CREATE, path, new PathChange.RestoreEntry(wanted.entry(), way.keepTime));
      step.entries = Math.max(1, wanted.node().treeEntries());
      return step.of(wanted);
    }
    PathChange copy =
        new PathChange.CopyVersion(wanted.entry(), wanted.path(), replace, way.keepTime);
    return new Step(replace ? Kind.REPLACE : Kind.CREATE, path, copy).of(wanted);
  }

  /**
   * An entry can return only to the path from which it was removed. An old version is always
   * copied, so that it keeps its id, its place and its lock.
   */
  private static boolean leavesTrash(FilePath path, Version wanted, Way way) {
    return way.move
        && wanted.isWholeEntry()
        && !wanted.store().kept()
        && wanted.path().equals(path);
  }

  private static PathChange timeOf(Version directory) {
    return new PathChange.SetTimes(
        new ExactTimes(Optional.empty(), Optional.of(directory.status().modifiedTime())));
  }

  static PathChange mode(int mode) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }
}
