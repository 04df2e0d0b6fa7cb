package io.leasefs.client.history;

import io.leasefs.client.history.Plan.Doubt;
import io.leasefs.client.history.Step.Kind;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Compares a {@link Choice} with what is at the target, and lists the steps between them. */
final class StepPlanner {
  private static final int OWNER_ALL = 0700;
  private static final int OWNER_CHANGES = 0300;
  static final int GROUP_AND_OTHERS = 077;
  private static final int NEW_DIRECTORY_MODE = 0755;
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
   * @param link whether hard links are made. A link skips the master's check that a file stays
   *     private, so none is made below a directory whose former mode is unknown.
   */
  private record Way(boolean move, boolean link, boolean keepTime) {}

  /** A name of a file with hard links. Without a copy, the right file is there already. */
  private record Name(FilePath path, @Nullable Step copy) {}

  private final List<Step> steps = new ArrayList<>();
  final List<Doubt> doubts = new ArrayList<>();
  private final List<Step> links = new ArrayList<>();
  private final List<Step> lastSteps = new ArrayList<>();
  private final Map<FileId, List<Name>> linked = new LinkedHashMap<>();
  private final VersionSource source;
  private final boolean onlyAdds;
  private final boolean inPlace;
  private final boolean versioned;
  private long linkedNames;

  /**
   * If the versions are from a {@code versioned} bucket, which keeps only files, a directory
   * without a version is no problem.
   */
  StepPlanner(VersionSource source, Existing existing, boolean inPlace, boolean versioned) {
    this.versioned = versioned;
    this.source = source;
    this.onlyAdds = existing == Existing.KEEP;
    this.inPlace = inPlace;
  }

  /** Returns the steps in a list that the caller may change. Call it once. */
  List<Step> plan(
      FilePath target, Choice choice, @Nullable Version existing, TrashEntries entries) {
    visit(
        target,
        choice,
        existing,
        new Way(entries == TrashEntries.MOVE, /* link= */ true, /* keepTime= */ false));
    linked.values().forEach(this::link);
    steps.addAll(links);
    steps.addAll(lastSteps);
    return steps;
  }

  private void visit(FilePath path, Choice choice, @Nullable Version existing, Way way) {
    choice.doubts.stream()
        .filter(reason -> !(versioned && reason.equals(Choice.UNKNOWN)))
        .forEach(reason -> doubts.add(new Doubt(path, reason)));
    Version wanted = choice.version;
    boolean directory = wanted == null || wanted.isDirectory();
    Version present = existing;
    if (existing != null && !(directory && existing.isDirectory())) {
      if (onlyAdds) {
        return;
      }
      if (directory || existing.isDirectory()) {
        remove(existing);
        present = null;
      }
    }
    if (wanted != null && !directory) {
      file(path, wanted, present, way);
    } else if (present == null) {
      newDirectory(path, choice, way);
    } else {
      existingDirectory(choice, present, way);
    }
  }

  private void file(FilePath path, Version wanted, @Nullable Version existing, Way way) {
    Step step =
        existing != null && wanted.isSameFile(existing)
            ? null
            : bring(path, wanted, existing != null, way);
    if (wanted.node().linked() && way.link && !moves(wanted, way)) {
      linked
          .computeIfAbsent(wanted.status().id(), id -> new ArrayList<>())
          .add(new Name(path, step));
      linkedNames += step == null ? 0 : 1;
    } else if (step != null) {
      steps.add(step);
    }
  }

  private void link(List<Name> names) {
    Name first = names.stream().filter(name -> name.copy == null).findFirst().orElse(names.get(0));
    if (first.copy != null) {
      steps.add(first.copy);
    }
    for (Name name : names) {
      if (name.copy != null && !name.equals(first)) {
        if (name.copy.kind == Kind.REPLACE) {
          links.add(new Step(Kind.SUPPORT, name.path, TO_TRASH).after(first.copy));
        }
        PathChange link = new PathChange.CreateLink(first.path);
        links.add(new Step(name.copy.kind, name.path, link).after(first.copy));
      }
    }
  }

  private void newDirectory(FilePath path, Choice choice, Way way) {
    Version wanted = choice.version;
    if (wanted == null) {
      if (choice.doubts.isEmpty() && !versioned) {
        doubts.add(new Doubt(path, "its owner and mode were not kept"));
      }
      steps.add(mkdir(path));
      choice.children.forEach((name, child) ->
          visit(
              path.child(name),
              child,
              null,
              new Way(/* move= */ false, /* link= */ false, /* keepTime= */ false)));
      return;
    }
    Step made = bring(path, wanted, /* replace= */ false, way);
    steps.add(made);
    boolean moved = moves(wanted, way);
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
    Way below = new Way(moved, way.link, /* keepTime= */ true);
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

  private void existingDirectory(Choice choice, Version existing, Way way) {
    FilePath path = existing.path();
    Optional<List<Version>> listed = source.children(existing);
    if (listed.isEmpty()) {
      if (!choice.doubts.contains(Choice.UNLISTED)) {
        doubts.add(new Doubt(path, Choice.UNLISTED));
      }
      return;
    }
    Version wanted = choice.version;
    boolean adjusts =
        wanted != null && !onlyAdds && !wanted.status().id().equals(existing.status().id());
    int mode =
        wanted != null && adjusts
            ? adjust(wanted.status(), existing.status())
            : existing.status().mode();
    int start = steps.size();
    long linksBefore = linkedNames;
    SortedMap<String, Choice> children = children(path, choice);
    Map<String, Version> present = new TreeMap<>();
    for (Version entry : listed.get()) {
      present.put(entry.path().name(), entry);
      if (!onlyAdds
          && !children.containsKey(entry.path().name())
          && !choice.doubts.contains(Choice.UNLISTED)) {
        remove(entry);
      }
    }
    Way below = new Way(way.move, way.link, onlyAdds);
    children.forEach((name, child) -> visit(path.child(name), child, present.get(name), below));

    boolean changes = steps.size() > start || linkedNames > linksBefore;
    if (wanted != null
        && adjusts
        && (changes || !wanted.status().modifiedTime().equals(existing.status().modifiedTime()))) {
      lastSteps.add(new Step(Kind.OPTIONAL, path, timeOf(wanted)));
    }
    if (changes && (mode & OWNER_CHANGES) != OWNER_CHANGES) {
      Step unlock = new Step(Kind.OPTIONAL, path, mode(mode | OWNER_ALL));
      steps.add(start, unlock);
      lastSteps.add(new Step(Kind.SUPPORT, path, mode(mode)).after(unlock));
    }
  }

  /**
   * Gives a directory its former attributes, as far as {@link FormerAccess} allows. Returns its new
   * mode.
   */
  private int adjust(FileStatus wanted, FileStatus existing) {
    FilePath path = existing.path();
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
    Xattrs then = wanted.details().xattrs();
    Xattrs now = existing.details().xattrs();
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

  private SortedMap<String, Choice> children(FilePath path, Choice choice) {
    if (choice.withEntries && choice.version != null) {
      Optional<List<Version>> listed = source.children(choice.version);
      if (listed.isEmpty()) {
        choice.doubting(Choice.UNLISTED);
        doubts.add(new Doubt(path, Choice.UNLISTED));
      }
      for (Version child : listed.orElse(List.of())) {
        choice.children.putIfAbsent(child.path().name(), Choice.withEntries(child));
      }
    }
    return choice.children;
  }

  private void remove(Version existing) {
    Step step = new Step(Kind.REMOVE, existing.path(), TO_TRASH);
    List<FilePath> below = new ArrayList<>();
    addDescendants(existing, below);
    step.entries += below.size();
    if (source.isVersioned(existing.path())) {
      // The master removes only small trees from a versioned bucket in one change.
      below.forEach(path -> steps.add(new Step(Kind.SUPPORT, path, TO_TRASH)));
    }
    steps.add(step);
  }

  /** Adds each directory after its entries. */
  private void addDescendants(Version version, List<FilePath> paths) {
    if (version.isDirectory()) {
      for (Version child : source.children(version).orElse(List.of())) {
        addDescendants(child, paths);
        paths.add(child.path());
      }
    }
  }

  static Step mkdir(FilePath path) {
    return new Step(
        Kind.CREATE, path, new PathChange.Mkdir(/* parents= */ false, NEW_DIRECTORY_MODE));
  }

  private static Step bring(FilePath path, Version wanted, boolean replace, Way way) {
    if (moves(wanted, way)) {
      Step step =
          new Step(Kind.CREATE, path, new PathChange.RestoreEntry(wanted.entry(), way.keepTime));
      step.entries = Math.max(1, wanted.node().treeEntries());
      return step.of(wanted);
    }
    PathChange copy =
        new PathChange.CopyVersion(wanted.entry(), wanted.path(), replace, way.keepTime);
    return new Step(replace ? Kind.REPLACE : Kind.CREATE, path, copy).of(wanted);
  }

  /** An old version is always copied, so that it keeps its id, its place and its lock. */
  private static boolean moves(Version wanted, Way way) {
    return way.move && wanted.isWholeEntry() && !wanted.store().kept();
  }

  private static PathChange timeOf(Version directory) {
    return new PathChange.SetTimes(
        new ExactTimes(Optional.empty(), Optional.of(directory.status().modifiedTime())));
  }

  static PathChange mode(int mode) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }
}
