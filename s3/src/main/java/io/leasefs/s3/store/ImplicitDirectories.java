package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Quota;
import io.leasefs.s3.protocol.S3Error;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and removes the directories that exist only for the keys below them.
 *
 * <p>An empty directory is an object unless it is marked as implicit. The gateway therefore creates
 * a directory together with its mark or its first object, and marks a directory before it deletes
 * from it. Whatever a request leaves when it stops between two steps is invisible.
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
                S3Attributes.ofImplicitDirectory());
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
  String prepareDelete(FilePath entry) {
    if (entry.parent().parent().isRoot()) {
      return entry.text();
    }
    FileStatus parent = fs.stat(entry.parent().text());
    mark(parent);
    return FilePath.ofId(parent.id()).child(entry.name()).text();
  }

  void mark(FileStatus directory) {
    if (!directory.isDirectory() || S3Attributes.isImplicit(directory)) {
      return;
    }
    // Another user's sticky directory, or one with no room for the mark, was not made by S3.
    Tolerated.run(
        () -> S3Attributes.setImplicit(fs, FilePath.ofId(directory.id()).text()),
        ErrorCode.PERMISSION,
        ErrorCode.INVALID_ARGUMENT);
  }

  /** Removes a directory and those above it while they are implicit and empty. Never fails. */
  void prune(FilePath start) {
    try {
      for (FilePath path = start; !path.parent().isRoot(); path = path.parent()) {
        FileStatus directory = fs.stat(path.text());
        if (directory.chunkCount() > 0
            || !S3Attributes.isImplicit(directory)
            || !isDisposable(directory)) {
          return;
        }
        deleteIfUnchanged(directory);
      }
    } catch (LeaseFsException kept) {
      // Another request has filled, changed or removed it, or the caller may not remove it.
      LOG.debug("directory not pruned path={}", start, kept);
    }
  }

  /** Removes a tree of disposable directories that is in an object's way. Returns if it is gone. */
  boolean clear(FilePath path) {
    try {
      FileStatus directory = fs.stat(path.text());
      if (!directory.isDirectory()
          || StoredObject.isObject(directory)
          || !isDisposable(directory)) {
        return false;
      }
      for (FileStatus entry : fs.entries(path.text())) {
        if (StagingName.isNewDirectory(entry)) {
          mark(directory);
          fs.delete(entry.path().text(), false, true);
        } else if (StagingName.isStaging(entry) || !clear(entry.path())) {
          return false;
        }
      }
      // Deleting its entries has marked it.
      FileStatus emptied = fs.stat(path.text());
      if (!emptied.isDirectory() || S3Attributes.hasOthersThanImplicit(emptied)) {
        return false;
      }
      deleteIfUnchanged(emptied);
      return true;
    } catch (LeaseFsException failure) {
      if (failure.code() == ErrorCode.NOT_EMPTY
          || failure.code() == ErrorCode.ALREADY_EXISTS
          || failure.code() == ErrorCode.PERMISSION) {
        return false;
      }
      if (failure.code() == ErrorCode.NOT_FOUND) {
        return true;
      }
      throw failure;
    }
  }

  /** Fails with ALREADY_EXISTS if a request has replaced the directory or made it an object. */
  private void deleteIfUnchanged(FileStatus directory) {
    FilePath path = FilePath.parse(prepareDelete(directory.path()));
    PathChange delete = new PathChange.Delete(false, true, false);
    fs.apply(List.of(GuardedChanges.unchanged(directory, path), delete.at(path)));
  }

  /** A directory stays if removing it would lose a setting, or its owner's place to write. */
  private boolean isDisposable(FileStatus directory) {
    if (S3Attributes.hasOthersThanImplicit(directory)) {
      return false;
    }
    FileStatus parent = fs.stat(directory.path().parent().text());
    return directory.mode() == InheritedModes.directoryIn(parent)
        && directory.group().equals(parent.group())
        && (InheritedModes.isShared(parent)
            || directory.owner().equals(parent.owner())
            || directory.owner().equals(user))
        && fs.quota(directory.path().text()).quota().equals(Quota.NONE);
  }
}
