package io.leasefs.client.copy;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.PathChange.Rename;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/**
 * Moves entries like {@code mv}: with an atomic rename or, if the master answers MUST_COPY, entry
 * by entry. A file is then cloned with its attributes, and its original is deleted only after that,
 * and only if it is unchanged. After a failure, each file is therefore at its old path, its new
 * path or both. Blocks.
 */
public final class Moves {
  /** The master seals a file's last chunk before it refuses a copy, so few are needed. */
  private static final int COPY_ATTEMPTS = 4;

  private static final int GROUP_AND_OTHERS = 0077;

  /** Removes a file or an empty directory as a mount does, so that a full trash cannot stop it. */
  private static final PathChange REMOVE = PathChange.Delete.entryAsMount();

  private static final String HALFWAY = "the move has stopped halfway";

  private final LeaseFs client;

  public Moves(LeaseFs client) {
    this.client = client;
  }

  /** Whether a move that failed in this way has already created its target directory. */
  public static boolean hasStoppedHalfway(LeaseFsException failure) {
    String hint = failure.hint();
    return hint != null && hint.startsWith(HALFWAY);
  }

  /** Returns the status at the target. */
  public FileStatus move(String source, String target, Rename.Mode mode) {
    FilePath from = FilePath.parse(source);
    FilePath to = FilePath.parse(target);
    try {
      return rename(from, to, mode);
    } catch (LeaseFsException refused) {
      if (refused.reason() != ErrorReason.MUST_COPY) {
        throw refused;
      }
      FileStatus original = client.stat(source);
      if (!original.versioning().isOff()) {
        throw refused; // A bucket with versions could not be deleted afterwards.
      }
      boolean into =
          mode == Rename.Mode.INTO_DIRECTORY
              && client.find(target).filter(FileStatus::isDirectory).isPresent();
      return checkAndCopy(original, into ? to.child(from.name()) : to, mode);
    }
  }

  private FileStatus checkAndCopy(FileStatus original, FilePath to, Rename.Mode mode) {
    FilePath from = original.path();
    if (to.equals(from)) {
      return original;
    }
    if (to.isWithin(from)) {
      throw LeaseFsException.at(
          from.text(), ErrorCode.INVALID_ARGUMENT, "cannot be moved into itself (" + to + ")");
    }
    client.checkDelete(from.text());
    if (!original.isDirectory()) {
      return moveFile(original, to, mode == Rename.Mode.REPLACE || mode == Rename.Mode.OVERWRITE);
    }
    if (mode == Rename.Mode.OVERWRITE) {
      client.find(to.text()).ifPresent(this::removeEmptyDirectory);
    }
    return moveDirectory(original, to);
  }

  private void removeEmptyDirectory(FileStatus entry) {
    if (!entry.isDirectory()) {
      throw LeaseFsException.at(
          entry.path().text(), ErrorCode.NOT_A_DIRECTORY, "is not a directory");
    }
    remove(entry);
  }

  private FileStatus moveFile(FileStatus original, FilePath to, boolean replace) {
    if (original.openWriters() > 0) {
      throw LeaseFsException.at(
              original.path().text(),
              ErrorCode.FILE_IN_USE,
              "is open for writing, and this move needs a copy")
          .hinting("try again when it has been closed");
    }
    FileStatus copy = copy(original, to, replace);
    if (!Tolerated.run(() -> remove(original), ErrorCode.ALREADY_EXISTS)) {
      throw LeaseFsException.at(
          original.path().text(),
          ErrorCode.FILE_IN_USE,
          "has changed since it was copied to " + to + ", so both exist");
    }
    return copy;
  }

  private FileStatus moveDirectory(FileStatus original, FilePath to) {
    copy(original, to, false);
    try {
      for (FileStatus entry : client.entries(original.path().text())) {
        moveEntry(entry, to.child(entry.path().name()));
      }
      remove(original);
    } catch (LeaseFsException failure) {
      throw failure.hinting(
          HALFWAY + ": some entries are in " + to + ", and the others still in " + original.path());
    }
    return client.setTimes(
        to.text(), new ExactTimes(Optional.empty(), Optional.of(original.modifiedTime())));
  }

  /** A directory that must be copied may have entries that can be renamed. */
  private void moveEntry(FileStatus entry, FilePath to) {
    try {
      rename(entry.path(), to, Rename.Mode.NO_REPLACE);
    } catch (LeaseFsException refused) {
      if (refused.reason() != ErrorReason.MUST_COPY) {
        throw refused;
      } else if (entry.isDirectory()) {
        moveDirectory(entry, to);
      } else {
        moveFile(client.stat(entry.path().text()), to, false);
      }
    }
  }

  private FileStatus copy(FileStatus original, FilePath to, boolean replace) {
    PathChange change = new PathChange.CopyVersion(0, original.path(), replace, false);
    Optional<FileStatus> made = Optional.empty();
    for (int attempt = 1; made.isEmpty() && attempt < COPY_ATTEMPTS; attempt++) {
      made = Tolerated.get(() -> apply(to, change), ErrorCode.BUSY);
    }
    FileStatus copy = made.orElseGet(() -> apply(to, change));
    // The master makes a copy private if it leaves a private directory, but a move keeps the mode.
    int mode = copy.mode() | (original.mode() & GROUP_AND_OTHERS);
    return mode != copy.mode() && copy.group().equals(original.group())
        ? client.setMode(to.text(), mode)
        : copy;
  }

  private void remove(FileStatus entry) {
    Optional<Long> content =
        entry.isDirectory() ? Optional.empty() : Optional.of(entry.details().contentVersion());
    PathChange unchanged = new PathChange.Require(entry.id(), content, Optional.empty());
    client.apply(List.of(unchanged.at(entry.path()), REMOVE.at(entry.path())));
  }

  private FileStatus rename(FilePath from, FilePath to, Rename.Mode mode) {
    return apply(from, new Rename(to, mode));
  }

  private FileStatus apply(FilePath path, PathChange change) {
    return client.apply(List.of(change.at(path))).orElseThrow();
  }
}
