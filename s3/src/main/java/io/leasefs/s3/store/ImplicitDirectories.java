package io.leasefs.s3.store;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Multiset;
import com.google.common.collect.Streams;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes the directories that exist only for the keys below them.
 *
 * <p>An empty directory is an object unless it is marked as implicit. The gateway therefore creates
 * a directory together with its mark, and marks a directory before it deletes from it. Whatever a
 * request leaves when it stops between two steps is invisible.
 *
 * <p>The mark also says whether a gateway created the directory. Only such a directory is removed
 * without being named, and only if nobody has configured it. The others stay, unlisted.
 */
final class ImplicitDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(ImplicitDirectories.class);
  private static final int LEVELS_PER_ROUND = 8;

  /**
   * Changes that take an entry out of a directory in one step.
   *
   * @param mark see {@link #toMark}
   * @param directory the one to prune afterwards
   */
  record Removal(
      Optional<PathChange.At> mark, List<PathChange.At> changes, Optional<FilePath> directory) {
    static final Removal NONE = new Removal(Optional.empty(), List.of(), Optional.empty());

    static Removal of(FileStatus entry, FileStatus parent, List<PathChange.At> changes) {
      return new Removal(toMark(entry, parent), changes, Optional.of(parent.path()));
    }
  }

  private final LeaseFs fs;
  private final String user;

  ImplicitDirectories(LeaseFs fs, String user) {
    this.user = user;
    this.fs = fs;
  }

  /** Returns the deepest existing directory above a key. Fails with NoSuchBucket or KeyConflict. */
  FileStatus nearest(ObjectKey key) {
    return nearest(key, path -> Lookups.find(fs, path));
  }

  FileStatus nearest(ObjectKey key, Function<String, Optional<FileStatus>> find) {
    for (FilePath path = key.parent(); !path.parent().isRoot(); path = path.parent()) {
      Optional<FileStatus> found = find.apply(path.text());
      if (found.isPresent()) {
        return requireDirectory(found.get());
      }
    }
    return Lookups.requireBucket(fs, key.bucket());
  }

  /** The changes of an atomic group that does what {@link #create} does. */
  List<PathChange.At> toCreate(FileStatus existing, FilePath path) {
    List<PathChange.At> changes = new ArrayList<>();
    int mode = InheritedModes.directoryIn(existing);
    for (FilePath at = path;
        at.text().length() > existing.path().text().length();
        at = at.parent()) {
      changes.addAll(0, Staging.toCreate(at, mode, S3Attributes.ofCreatedDirectory(user)));
    }
    return changes;
  }

  private static FileStatus requireDirectory(FileStatus status) {
    if (!status.isDirectory()) {
      throw S3Error.KEY_CONFLICT.exception(status.path() + ": is a file");
    }
    return status;
  }

  /** Creates the missing directories down to a path. Fails with NOT_FOUND if one is pruned. */
  FileStatus create(FileStatus existing, FilePath path) {
    FileStatus directory = existing;
    List<String> names = path.names();
    for (String name : names.subList(existing.path().names().size(), names.size())) {
      String child = directory.path().child(name).text();
      try {
        directory =
            Staging.createDirectory(
                fs,
                directory.path(),
                child,
                InheritedModes.directoryIn(directory),
                S3Attributes.ofCreatedDirectory(user));
      } catch (LeaseFsException failure) {
        if (!Lookups.isOccupied(failure)) {
          throw failure;
        }
        directory = requireDirectory(fs.stat(child));
      }
    }
    return directory;
  }

  /** Marks the directory of an entry, and returns the {@link #address} by which to delete it. */
  FilePath prepareDelete(FileStatus entry) {
    FileStatus parent = fs.stat(entry.path().parent().text());
    toMark(entry, parent)
        .ifPresent(mark ->
            Tolerated.run(
                () -> fs.apply(List.of(mark)),
                ErrorCode.NO_SPACE,
                ErrorCode.PERMISSION,
                ErrorCode.INVALID_ARGUMENT));
    return address(entry, parent);
  }

  /** Fails with NOT_FOUND if the directory has gone since the entry was seen. */
  static FileStatus parentOf(FileStatus entry, FoundEntries found) {
    return found
        .entry(entry.path().parent())
        .filter(FileStatus::isDirectory)
        .orElseThrow(() -> ErrorReason.NO_SUCH_PATH.at(entry.path().text()));
  }

  /** A path of an entry that cannot lead into a new, unmarked directory of the same name. */
  static FilePath address(FileStatus entry, FileStatus parent) {
    return parent.path().parent().isRoot()
        ? entry.path()
        : FilePath.ofId(parent.id()).child(entry.path().name());
  }

  /**
   * The mark that a directory needs before this entry is deleted from it. The deletion follows even
   * if the mark is refused: another user's sticky directory, or one with no room for the mark, was
   * not made by S3, and deleting is the remedy for a full master.
   */
  static Optional<PathChange.At> toMark(FileStatus entry, FileStatus parent) {
    boolean created = wasCreatedFor(parent, entry);
    if (parent.path().parent().isRoot() || (!created && S3Attributes.isImplicit(parent))) {
      return Optional.empty();
    }
    Xattrs mark =
        created ? S3Attributes.ofCreatedDirectory(parent.owner()) : S3Attributes.OF_KEPT_DIRECTORY;
    return Optional.of(S3Attributes.set(mark).at(FilePath.ofId(parent.id())));
  }

  /**
   * Older gateways record no creator. They make the directories of a small object in the step that
   * stores it, so all have the same creation time. Only a PUT gives a file an ETag without a
   * suffix.
   */
  private static boolean wasCreatedFor(FileStatus parent, FileStatus entry) {
    return parent.createdMillis() == entry.createdMillis()
        && parent.owner().equals(entry.owner())
        && S3Attributes.creator(parent).isEmpty()
        && (entry.isDirectory()
            ? S3Attributes.isCreated(entry)
            : S3Attributes.metadata(entry).filter(it -> !it.etag().contains("-")).isPresent());
  }

  /** Sends the removals in order, each after its mark, and returns the outcome of each. */
  List<Outcome<Optional<FileStatus>>> apply(List<Removal> removals) {
    PathChange kept = S3Attributes.set(S3Attributes.OF_KEPT_DIRECTORY);
    Set<PathChange.At> marks = new HashSet<>();
    List<List<PathChange.At>> groups = new ArrayList<>();
    List<Integer> places = new ArrayList<>();
    for (Removal removal : removals) {
      if (removal.mark.isPresent() && marks.add(removal.mark.get())) {
        groups.add(List.of(removal.mark.get()));
        // The mark of a created directory must not be replaced.
        marks.add(kept.at(removal.mark.get().path()));
      }
      places.add(removal.changes.isEmpty() ? -1 : groups.size());
      if (!removal.changes.isEmpty()) {
        groups.add(removal.changes);
      }
    }
    var outcomes = GuardedChanges.applyEach(fs, groups);
    var nothing = new Outcome<Optional<FileStatus>>(Optional.empty(), null);
    return places.stream().map(i -> i < 0 ? nothing : outcomes.get(i)).toList();
  }

  void prune(FilePath start) {
    prune(List.of(start));
  }

  /** Removes directories and those above them while they are disposable and empty. Never fails. */
  void prune(Collection<FilePath> starts) {
    Set<FilePath> pending = new HashSet<>(starts);
    try {
      while (pending.stream().anyMatch(path -> !path.parent().isRoot())) {
        pending = pruneOnce(pending);
      }
    } catch (LeaseFsException kept) {
      LOG.debug("directories not pruned count={}", pending.size(), kept);
    }
  }

  /**
   * Returns the directories that have lost an entry and stay. They must be looked up again, because
   * another request may have removed their other entries in the meantime.
   */
  private Set<FilePath> pruneOnce(Set<FilePath> starts) {
    Set<FilePath> deepestFirst =
        starts.stream()
            .flatMap(start ->
                Stream.iterate(start, path -> !path.isRoot(), FilePath::parent)
                    .limit(LEVELS_PER_ROUND))
            .sorted(Comparator.comparingInt(path -> -path.text().length()))
            .collect(ImmutableSet.toImmutableSet());
    FoundEntries found = new FoundEntries(fs, deepestFirst.stream().map(FoundEntries::nameOf));
    Multiset<FilePath> leaving = HashMultiset.create();
    Map<FilePath, Removal> removals = new LinkedHashMap<>();
    for (FilePath path : deepestFirst) {
      if (deepestFirst.contains(path.parent())
          && (starts.contains(path) || leaving.contains(path))) {
        Tolerated.get(
                () -> toPrune(path, leaving.count(path), found),
                ErrorCode.PERMISSION,
                ErrorCode.NOT_FOUND)
            .flatMap(it -> it)
            .ifPresent(removal -> {
              removals.put(path, removal);
              leaving.add(path.parent());
            });
      }
    }
    Set<FilePath> shrunk = new HashSet<>();
    Streams.forEachPair(
        removals.keySet().stream(),
        apply(List.copyOf(removals.values())).stream(),
        (path, outcome) -> {
          shrunk.remove(path);
          if (outcome.succeeded()) {
            shrunk.add(path.parent());
          }
        });
    return shrunk;
  }

  private Optional<Removal> toPrune(FilePath path, int leaving, FoundEntries found) {
    return found
        .entry(path)
        .filter(it -> isDisposable(it) && it.chunkCount() == leaving)
        .flatMap(directory ->
            Optional.of(parentOf(directory, found))
                .filter(parent -> hasDefaultAttributes(directory, parent))
                .map(parent -> Removal.of(directory, parent, toRemove(directory, parent))));
  }

  /**
   * Removes a tree of replaceable directories that is in an object's way. Returns if it is gone.
   */
  boolean clear(FilePath path) {
    try {
      FileStatus directory = fs.stat(path.text());
      if (!isReplaceable(directory)
          || !hasDefaultAttributes(directory, fs.stat(path.parent().text()))) {
        return false;
      }
      for (FileStatus entry : fs.entries(path.text())) {
        if (StagingName.isNewDirectory(entry)) {
          Lookups.deleteEntry(fs, entry.path().text());
        } else if (StagingName.isStaging(entry) || !clear(entry.path())) {
          return false;
        }
      }
      FileStatus emptied = fs.stat(path.text());
      return (isReplaceable(emptied) && remove(emptied)) || !fs.exists(path.text());
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.NOT_EMPTY || failure.code() == ErrorCode.PERMISSION) {
        return false;
      }
      if (failure.code() == ErrorCode.NOT_FOUND) {
        return true;
      }
      throw failure;
    }
  }

  /** Removes a directory if it is empty, unchanged and not configured. Returns if it did. */
  private boolean remove(FileStatus directory) {
    FileStatus parent = fs.stat(directory.path().parent().text());
    if (directory.chunkCount() > 0 || !hasDefaultAttributes(directory, parent)) {
      return false;
    }
    var outcome =
        apply(List.of(Removal.of(directory, parent, toRemove(directory, parent)))).getFirst();
    if (outcome.isStale()) {
      return false;
    }
    var _ = outcome.get();
    return true;
  }

  /** The changes that remove a directory if it is empty, unchanged and not in use. */
  static List<PathChange.At> toRemove(FileStatus directory, FileStatus parent) {
    FilePath path = address(directory, parent);
    return List.of(
        new PathChange.RequireUnused().at(path),
        GuardedChanges.unchanged(directory, path),
        PathChange.Delete.entryPermanently().at(path));
  }

  private static boolean isDisposable(FileStatus directory) {
    return S3Attributes.isCreated(directory) && !StoredObject.isObject(directory);
  }

  /** The emptied directories of older gateways stay, but must not block a key for good. */
  private static boolean isReplaceable(FileStatus directory) {
    return isDisposable(directory)
        || (S3Attributes.hasOldMark(directory) && !StoredObject.isObject(directory));
  }

  /** A directory stays if removing it would lose a setting, or its owner's place to write. */
  boolean hasDefaultAttributes(FileStatus directory, FileStatus parent) {
    return !S3Attributes.hasForeign(directory)
        && InheritedModes.isAsCreated(directory, parent)
        && directory.group().equals(parent.group())
        && (InheritedModes.isShared(directory)
            || directory.owner().equals(parent.owner())
            || directory.owner().equals(user));
  }
}
