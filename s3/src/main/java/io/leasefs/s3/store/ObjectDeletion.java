package io.leasefs.s3.store;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Deletes objects, and prunes the directories that held them. */
final class ObjectDeletion {
  private final LeaseFs fs;
  private final ImplicitDirectories directories;
  private final PathChange fileDeletion;

  ObjectDeletion(LeaseFs fs, ImplicitDirectories directories, boolean skipTrash) {
    this.fs = fs;
    this.directories = directories;
    this.fileDeletion = new PathChange.Delete(/* recursive= */ false, skipTrash, !skipTrash);
  }

  /** Deletes the object, or whichever has replaced it. */
  void delete(FileStatus object) {
    if (object.isDirectory()) {
      Lookups.runIfPresent(() -> deleteDirectory(object));
    } else {
      Lookups.runIfPresent(
          () -> fs.apply(List.of(fileDeletion.at(directories.prepareDelete(object)))));
    }
    directories.prune(object.path().parent());
  }

  private void deleteDirectory(FileStatus directory) {
    if (!directories.remove(directory, List.of())) {
      directories.mark(directory);
      S3Attributes.removeMetadata(fs, directory.path().text());
      S3Attributes.removeTags(fs, directory);
    }
  }

  /** Deletes the object if it is unchanged. Returns if it did. */
  boolean deleteIfUnchanged(FileStatus object) {
    return pruningAfter(
        object,
        () -> {
          if (object.isDirectory()) {
            return directories.remove(object, List.of()) || hide(object, List.of());
          }
          FilePath path = directories.prepareDelete(object);
          return GuardedChanges.apply(
              fs, List.of(GuardedChanges.unchanged(object, path), fileDeletion.at(path)));
        });
  }

  /** Like {@link #deleteIfUnchanged}, but keeps open files and the directories of other clients. */
  boolean expire(FileStatus object, PathChange.At precondition) {
    return pruningAfter(
        object,
        () -> {
          if (object.isDirectory()) {
            return (S3Attributes.isCreated(object)
                    && directories.remove(object, List.of(precondition)))
                || hide(object, List.of(precondition));
          }
          FilePath path = directories.prepareDelete(object);
          return GuardedChanges.deleteIfUnused(
              fs,
              List.of(precondition, GuardedChanges.unchanged(object, path)),
              fileDeletion.at(path));
        });
  }

  /** Keeps a directory, but not as an object. */
  private boolean hide(FileStatus directory, List<PathChange.At> preconditions) {
    List<PathChange.At> changes = new ArrayList<>(preconditions);
    changes.add(GuardedChanges.unchanged(directory, directory.path()));
    S3Attributes.toImplicit(directory).forEach(change -> changes.add(change.at(directory.path())));
    return GuardedChanges.apply(fs, changes);
  }

  private boolean pruningAfter(FileStatus object, Supplier<Boolean> deletion) {
    boolean deleted = Lookups.ifPresent(deletion).orElse(false);
    if (deleted) {
      directories.prune(object.path().parent());
    }
    return deleted;
  }
}
