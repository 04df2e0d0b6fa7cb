package io.leasefs.mirror.tree;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds the changes that give a copy the permissions, times and attributes of its original. */
final class Attributes {
  private Attributes() {}

  static boolean sameTimeAndLength(FileStatus one, FileStatus other) {
    return one.lengthBytes() == other.lengthBytes()
        && one.modifiedTime().equals(other.modifiedTime());
  }

  /** Whether the ACLs differ at most in the entries that the modes repeat. */
  static boolean sameAcl(FileStatus one, FileStatus other) {
    return one.acl().equals(other.acl().withMode(one.mode()));
  }

  /** An access time that nobody has set is the creation time, which a copy does not keep. */
  static boolean hasAccessTime(FileStatus status) {
    return status.details().times().accessed().isPresent();
  }

  /**
   * The changes name the copy by its id, and may be followed by others in an atomic group. Owner,
   * ACL and mode come last.
   */
  static List<PathChange.At> changes(FileStatus wanted, FileStatus copy) {
    List<PathChange.At> changes = new ArrayList<>(changesExceptAccess(wanted, copy));
    changes.addAll(accessChanges(wanted, copy));
    return changes;
  }

  /** They also remove what the copy has inherited from a default ACL. */
  static List<PathChange.At> accessChanges(FileStatus wanted, FileStatus copy) {
    List<PathChange.At> changes = new ArrayList<>();
    FilePath byId = FilePath.ofId(copy.id());
    Optional<String> owner = ifDifferent(wanted.owner(), copy.owner());
    Optional<String> group = ifDifferent(wanted.group(), copy.group());
    if (owner.isPresent() || group.isPresent()) {
      changes.add(new PathChange.SetOwner(owner, group).at(byId));
    }
    if (!sameAcl(wanted, copy)) {
      changes.add(PathChange.SetAcl.exactly(wanted.mode(), wanted.acl()).at(byId));
    }
    if (wanted.mode() != copy.mode()) {
      changes.add(setMode(wanted.mode()).at(byId));
    }
    return changes;
  }

  static List<PathChange.At> changesExceptAccess(FileStatus wanted, FileStatus copy) {
    List<PathChange> changes =
        new ArrayList<>(xattrChanges(S3Stamp.xattrsFor(wanted, copy), copy.details().xattrs()));
    if (!wanted.fileDefaults().equals(copy.fileDefaults())) {
      changes.add(new PathChange.SetFileDefaults(wanted.fileDefaults()));
    }
    var times =
        new ExactTimes(
            ifDifferent(wanted.accessedTime(), copy.accessedTime())
                .filter(_ -> hasAccessTime(wanted) || hasAccessTime(copy)),
            ifDifferent(wanted.modifiedTime(), copy.modifiedTime()));
    if (!times.isEmpty()) {
      changes.add(new PathChange.SetTimes(times));
    }
    FilePath byId = FilePath.ofId(copy.id());
    return changes.stream().map(change -> change.at(byId)).toList();
  }

  static PathChange setMode(int mode) {
    return new PathChange.SetAttributes(Optional.empty(), Optional.of(mode), Optional.empty());
  }

  /** The status that the entry would have after a chmod. */
  static FileStatus withMode(FileStatus entry, int mode) {
    return new FileStatus(
        entry.path(),
        entry.id(),
        entry.isDirectory(),
        entry.lengthBytes(),
        entry.replication(),
        entry.chunkBytes(),
        entry.durability(),
        mode,
        entry.modifiedMillis(),
        entry.createdMillis(),
        entry.openWriters(),
        entry.chunkCount(),
        entry.owner(),
        entry.group(),
        entry.lengthIncomplete(),
        entry.details().withAcl(entry.acl().withMode(mode)));
  }

  /** Old values go first, so that the attributes never exceed their size limit in between. */
  private static List<PathChange> xattrChanges(Xattrs wanted, Xattrs present) {
    List<PathChange> changes = new ArrayList<>();
    for (String name : present.names()) {
      if (!only(name, present).equals(only(name, wanted))) {
        changes.add(new PathChange.RemoveXattr(name));
      }
    }
    for (String name : wanted.names()) {
      if (!only(name, present).equals(only(name, wanted))) {
        changes.add(PathChange.SetXattr.createOrReplace(only(name, wanted)));
      }
    }
    return changes;
  }

  private static Xattrs only(String name, Xattrs all) {
    return all.filter(name::equals);
  }

  private static <T> Optional<T> ifDifferent(T wanted, T present) {
    return wanted.equals(present) ? Optional.empty() : Optional.of(wanted);
  }
}
