package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Deletes objects, and prunes the directories that held them. */
final class ObjectDeletion {
  private final LeaseFs fs;
  private final ImplicitDirectories directories;
  private final boolean skipTrash;

  ObjectDeletion(LeaseFs fs, ImplicitDirectories directories, boolean skipTrash) {
    this.fs = fs;
    this.directories = directories;
    this.skipTrash = skipTrash;
  }

  /** Deletes the object, or whichever has replaced it. */
  void delete(FileStatus object) {
    try {
      String path = directories.prepareDelete(object.path());
      if (object.isDirectory()) {
        deleteDirectory(object, path);
      } else if (skipTrash) {
        fs.delete(path, false, true);
      } else {
        fs.deleteExpendable(path);
      }
    } catch (LeaseFsException failure) {
      if (!Lookups.isMissing(failure)) {
        throw failure;
      }
    }
    directories.prune(object.path().parent());
  }

  private void deleteDirectory(FileStatus directory, String path) {
    if (!Tolerated.run(() -> fs.delete(path, false, true), ErrorCode.NOT_EMPTY)) {
      directories.mark(directory);
      S3Attributes.removeMetadata(fs, path);
      S3Attributes.removeTags(fs, directory);
    }
  }

  /** Deletes the object if it is unchanged and further preconditions hold. Returns if it did. */
  boolean deleteIfUnchanged(FileStatus object, List<PathChange.At> preconditions) {
    Optional<FilePath> found =
        Lookups.ifPresent(() -> FilePath.parse(directories.prepareDelete(object.path())));
    if (found.isEmpty()) {
      return false;
    }
    FilePath path = found.get();
    List<PathChange.At> changes = new ArrayList<>(preconditions);
    changes.add(GuardedChanges.unchanged(object, path));
    if (object.isDirectory() && object.chunkCount() > 0) {
      S3Attributes.toImplicit(object).forEach(change -> changes.add(change.at(path)));
    } else {
      boolean permanent = skipTrash || object.isDirectory();
      changes.add(new PathChange.Delete(false, permanent, !permanent).at(path));
    }
    boolean deleted =
        Tolerated.get(() -> GuardedChanges.apply(fs, changes), ErrorCode.NOT_EMPTY).orElse(false);
    if (deleted) {
      directories.prune(object.path().parent());
    }
    return deleted;
  }
}
