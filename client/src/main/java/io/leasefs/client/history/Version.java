package io.leasefs.client.history;

import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.Versions.Node;
import io.leasefs.common.api.Versions.Store;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/** A file or directory in the present tree, the trash or a snapshot. */
public record Version(Store store, Node node) {
  /** By the time at which they were removed or their snapshot was taken. The present is last. */
  public static final Comparator<Version> OLDEST_FIRST =
      Comparator.comparingLong(Version::untilMillis).thenComparingLong(Version::entry);

  public FileStatus status() {
    return node.status();
  }

  /** The path by which its store knows it. */
  public FilePath path() {
    return status().path();
  }

  public boolean isDirectory() {
    return status().isDirectory();
  }

  long entry() {
    return store.entry();
  }

  long untilMillis() {
    return store.untilMillis();
  }

  long createdMillis() {
    return status().createdMillis();
  }

  /** Its directory and name, if it was found by its id. A whole trash entry is in no directory. */
  Optional<Name> place() {
    return node.parent() < 0 || isWholeEntry()
        ? Optional.empty()
        : Optional.of(new Name(new FileId(node.parent()), path().name()));
  }

  boolean isLiveIn(List<FilePath> trees) {
    return store.isLive() && trees.stream().anyMatch(path()::isWithin);
  }

  /** Whether it is a trash entry itself, and not a part of one. */
  public boolean isWholeEntry() {
    return store.isTrash() && store.root().equals(path());
  }

  /** Equal for files with the same content and attributes. */
  public Object fileKey() {
    FileStatus file = status();
    return List.of(
        file.isDirectory(),
        node.contentKey(),
        file.lengthBytes(),
        file.modifiedTime(),
        file.mode(),
        file.acl(),
        file.owner(),
        file.group(),
        file.details().linkTarget(),
        file.details().xattrs());
  }

  boolean isSameFile(Version other) {
    return !isDirectory() && fileKey().equals(other.fileKey());
  }
}
