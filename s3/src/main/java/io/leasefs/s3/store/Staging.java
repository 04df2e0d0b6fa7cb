package io.leasefs.s3.store;

import com.google.common.collect.Iterators;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates and finds the private directories in which uploads and copies are prepared.
 *
 * <p>Each is created in the highest directory above its key that the identity may write to, which
 * is usually the bucket's. A search therefore never looks below a directory that it may write to.
 *
 * <p>If a key's limits or a policy confine the caller to a directory further down, the staging
 * directory then moves there, so that it counts towards that directory's quota. It leaves a {@link
 * StagingPointer} behind. The pointer is stored first and removed last, so a search finds the
 * directory wherever a gateway stops, and after the key has been removed.
 */
final class Staging {
  private static final Logger LOG = LoggerFactory.getLogger(Staging.class);
  private static final int MAX_SEARCHED_ENTRIES = 10_000;

  /**
   * The directories that may have staging entries, and whether the search could look everywhere.
   */
  record Found(List<String> directories, boolean complete) {
    /** Lists the entries as they are needed. */
    Iterator<FileStatus> entries(LeaseFs fs) {
      return Iterators.concat(
          Iterators.transform(
              directories.iterator(), directory -> StagingName.list(fs, directory)));
    }

    Iterator<Upload> uploads(LeaseFs fs, Bucket bucket) {
      return Iterators.concat(
          Iterators.transform(entries(fs), entry -> upload(fs, bucket, entry).stream().iterator()));
    }

    private static Optional<Upload> upload(LeaseFs fs, Bucket bucket, FileStatus entry) {
      return StagingPointer.of(bucket, entry)
          .flatMap(pointer -> Tolerated.get(() -> pointer.follow(fs), ErrorCode.PERMISSION))
          .orElse(Optional.of(entry))
          .flatMap(directory -> Upload.of(bucket, directory));
    }
  }

  private Staging() {}

  /**
   * Creates a private directory. It begins in the key's nearest directory, which checks the
   * caller's permission there and gives the directory and its files the right group.
   *
   * @param ownPrefix the directory above the key inside which it ends up, if that exists
   */
  static FileStatus create(
      LeaseFs fs, ObjectKey key, String ownPrefix, FileStatus nearest, Xattrs attribute) {
    FilePath top = home(fs, key, "", nearest);
    String id = StagingName.newId();
    String path = StagingName.path(top, id);
    FileStatus created;
    try {
      created = createDirectory(fs, nearest.path(), path, 0700, attribute);
    } catch (LeaseFsException failure) {
      throw renamed(failure, path, key.path());
    }
    try {
      return moveDown(fs, key, ownPrefix, nearest, created);
    } catch (LeaseFsException failure) {
      abandon(fs, path);
      abandon(fs, StagingName.pointer(top, id));
      throw renamed(failure, path, key.path());
    }
  }

  /** Moves a staging directory into {@code ownPrefix}, or as close to it as directories exist. */
  static FileStatus moveDown(
      LeaseFs fs, ObjectKey key, String ownPrefix, FileStatus nearest, FileStatus staged) {
    FilePath present = staged.path().parent();
    if (isInside(present, key, ownPrefix)) {
      return staged;
    }
    FilePath home = home(fs, key, ownPrefix, nearest);
    if (present.isWithin(home)) {
      return staged;
    }
    String id = StagingName.idOf(staged);
    new StagingPointer(key, id, staged.id()).storeIn(fs, present);
    return fs.rename(staged.path().text(), StagingName.path(home, id), /* replace= */ false);
  }

  /** The highest writable directory inside a prefix, or else the key's nearest directory. */
  private static FilePath home(LeaseFs fs, ObjectKey key, String prefix, FileStatus nearest) {
    return key.directories().stream()
        .filter(path ->
            path.equals(nearest.path())
                || (isInside(path, key, prefix)
                    && Lookups.permits(fs, path.text(), FileMode.WRITE)))
        .findFirst()
        .orElseThrow();
  }

  private static boolean isInside(FilePath directory, ObjectKey key, String prefix) {
    return (directory.text() + "/").startsWith(key.bucket().child(prefix));
  }

  /** Creates a directory with at most one attribute in {@code parent}, and moves it to its path. */
  static FileStatus createDirectory(
      LeaseFs fs, FilePath parent, String path, int mode, Xattrs attribute) {
    String staged = StagingName.newDirectory(parent);
    try {
      FilePath at = FilePath.parse(staged);
      List<PathChange.At> changes = toCreate(at, mode, attribute);
      changes.add(new PathChange.Rename(FilePath.parse(path), /* replace= */ false).at(at));
      return fs.apply(changes).orElseThrow();
    } catch (LeaseFsException failure) {
      abandon(fs, staged);
      throw renamed(failure, staged, path);
    }
  }

  /** The changes that create a directory with at most one attribute. The caller may add more. */
  static List<PathChange.At> toCreate(FilePath path, int mode, Xattrs attribute) {
    List<PathChange.At> changes = new ArrayList<>();
    changes.add(new PathChange.Mkdir(/* parents= */ false, mode).at(path));
    if (!attribute.isEmpty()) {
      changes.add(S3Attributes.set(attribute).at(path));
    }
    return changes;
  }

  /** Makes a failure name a path that the user knows. */
  static LeaseFsException renamed(LeaseFsException failure, String staged, String path) {
    return failure.saying(String.valueOf(failure.getMessage()).replace(staged, path));
  }

  /** Deletes a staging directory and its pointers, or leaves them to expire. Never fails. */
  static void abandon(LeaseFs fs, ObjectKey key, FileStatus staged) {
    if (abandon(fs, staged.path().text())) {
      removePointers(fs, key, staged);
    }
  }

  /** Takes a staging directory that has been deleted. Never fails. */
  static void removePointers(LeaseFs fs, ObjectKey key, FileStatus staged) {
    for (FilePath above : key.directories().reversed()) {
      if (!above.isWithin(staged.path().parent())) {
        abandon(fs, StagingName.pointer(above, StagingName.idOf(staged)));
      }
    }
  }

  /** Deletes a staging entry or leaves it to expire. Returns whether it is gone. */
  private static boolean abandon(LeaseFs fs, String path) {
    try {
      Lookups.discard(fs, path);
      return true;
    } catch (LeaseFsException failure) {
      LOG.debug("staging entry not deleted path={}", path, failure);
      return false;
    }
  }

  /**
   * Returns the entry with an id. It looks in all directories above the key, as access may change.
   */
  static Optional<FileStatus> find(LeaseFs fs, ObjectKey key, String id) {
    for (FilePath directory : key.directories()) {
      Optional<FileStatus> found = Lookups.find(fs, StagingName.path(directory, id));
      if (found.isPresent()) {
        return found;
      }
    }
    return Optional.empty();
  }

  /** Searches, breadth first, where the caller stages the keys that have a prefix. */
  static Found search(LeaseFs fs, Bucket bucket, String prefix) {
    String wanted = bucket.child(prefix);
    List<String> found = new ArrayList<>();
    Deque<String> pending = new ArrayDeque<>(List.of(bucket.path()));
    int searched = 0;
    boolean complete = true;
    while (!pending.isEmpty()) {
      String directory = pending.remove();
      boolean readable = Lookups.permits(fs, directory, FileMode.READ | FileMode.EXECUTE);
      boolean writable = Lookups.permits(fs, directory, FileMode.WRITE);
      boolean onPrefix = wanted.startsWith(directory + "/");
      int slash = onPrefix ? wanted.indexOf('/', directory.length() + 1) : -1;
      if (readable) {
        found.add(directory);
      }
      if (!writable && slash >= 0) {
        if (ObjectKey.problem(wanted.substring(1, slash)).isEmpty()) {
          pending.add(wanted.substring(0, slash));
        }
      } else if (!readable) {
        complete &=
            !onPrefix || Lookups.find(fs, directory).filter(FileStatus::isDirectory).isEmpty();
      } else if (!writable) {
        Iterator<FileStatus> entries =
            Lookups.ifPresent(() -> fs.list(directory)).orElse(Collections.emptyIterator());
        for (; entries.hasNext() && searched < MAX_SEARCHED_ENTRIES; searched++) {
          FileStatus entry = entries.next();
          if (entry.isDirectory()
              && !StagingName.isStaging(entry)
              && entry.path().text().startsWith(wanted)) {
            pending.add(entry.path().text());
          }
        }
        complete &= !entries.hasNext();
      }
    }
    return new Found(found, complete);
  }
}
