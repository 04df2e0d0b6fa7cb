package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.s3.protocol.S3Error;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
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

  private final LeaseFs fs;
  private final String user;

  ImplicitDirectories(LeaseFs fs, String user) {
    this.user = user;
    this.fs = fs;
  }

  /** Returns the deepest existing directory above a key. Fails with NoSuchBucket or KeyConflict. */
  FileStatus nearest(ObjectKey key) {
    for (FilePath path = key.parent(); !path.parent().isRoot(); path = path.parent()) {
      Optional<FileStatus> found = Lookups.find(fs, path.text());
      if (found.isPresent()) {
        return requireDirectory(found.get());
      }
    }
    return Lookups.requireBucket(fs, key.bucket());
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

  /**
   * Marks the directory of an entry, and returns the path by which to delete the entry. That path
   * cannot lead into a new, unmarked directory of the same name.
   */
  FilePath prepareDelete(FileStatus entry) {
    FilePath path = entry.path();
    if (path.parent().parent().isRoot()) {
      return path;
    }
    FileStatus parent = fs.stat(path.parent().text());
    Runnable marking =
        wasCreatedFor(parent, entry)
            ? () -> tryToMark(() -> S3Attributes.setCreated(fs, parent))
            : () -> mark(parent);
    // Deleting is the remedy for a full master, which refuses the mark.
    Tolerated.run(marking, ErrorCode.NO_SPACE);
    return FilePath.ofId(parent.id()).child(path.name());
  }

  /**
   * Older gateways record no creator. They make the directories of a small object in the step that
   * stores it, so all have the same creation time. Only a PUT gives a file an ETag without a
   * suffix.
   */
  private static boolean wasCreatedFor(FileStatus parent, FileStatus entry) {
    return parent.createdMillis() == entry.createdMillis()
        && parent.owner().equals(entry.owner())
        && !S3Attributes.isCreated(parent)
        && (entry.isDirectory()
            ? S3Attributes.isCreated(entry)
            : S3Attributes.metadata(entry).filter(it -> !it.etag().contains("-")).isPresent());
  }

  void mark(FileStatus directory) {
    if (directory.isDirectory() && !S3Attributes.isImplicit(directory)) {
      tryToMark(() -> S3Attributes.setImplicit(fs, FilePath.ofId(directory.id()).text()));
    }
  }

  /** Another user's sticky directory, or one with no room for the mark, was not made by S3. */
  private static void tryToMark(Runnable change) {
    Tolerated.run(change, ErrorCode.PERMISSION, ErrorCode.INVALID_ARGUMENT);
  }

  /** Removes a directory and those above it while they are disposable and empty. Never fails. */
  void prune(FilePath start) {
    try {
      for (FilePath path = start; !path.parent().isRoot(); path = path.parent()) {
        FileStatus directory = fs.stat(path.text());
        if (!isDisposable(directory) || !remove(directory, List.of())) {
          return;
        }
      }
    } catch (LeaseFsException kept) {
      // Another request has filled, changed or removed it, or the caller may not remove it.
      LOG.debug("directory not pruned path={}", start, kept);
    }
  }

  /**
   * Removes a tree of replaceable directories that is in an object's way. Returns if it is gone.
   */
  boolean clear(FilePath path) {
    try {
      FileStatus directory = fs.stat(path.text());
      if (!isReplaceable(directory) || !hasDefaultAttributes(directory)) {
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
      return (isReplaceable(emptied) && remove(emptied, List.of())) || !fs.exists(path.text());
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
  boolean remove(FileStatus directory, List<PathChange.At> preconditions) {
    if (directory.chunkCount() > 0 || !hasDefaultAttributes(directory)) {
      return false;
    }
    FilePath path = prepareDelete(directory);
    List<PathChange.At> all = new ArrayList<>(preconditions);
    all.add(GuardedChanges.unchanged(directory, path));
    PathChange.At delete =
        new PathChange.Delete(
                /* recursive= */ false, /* skipTrash= */ true, /* expendable= */ false)
            .at(path);
    return Tolerated.get(() -> GuardedChanges.deleteIfUnused(fs, all, delete), ErrorCode.NOT_EMPTY)
        .orElse(false);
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
  private boolean hasDefaultAttributes(FileStatus directory) {
    if (S3Attributes.hasForeign(directory)) {
      return false;
    }
    FileStatus parent = fs.stat(directory.path().parent().text());
    return InheritedModes.isAsCreated(directory, parent)
        && directory.group().equals(parent.group())
        && (InheritedModes.isShared(directory)
            || directory.owner().equals(parent.owner())
            || directory.owner().equals(user));
  }
}
