package io.leasefs.common.api;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RenameMode;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import java.util.List;
import java.util.Optional;

/** A change to the file or directory at one path. {@link #at} makes it a part of a batch. */
public sealed interface PathChange {
  /** Returns this change at a path, for {@link MasterApi#writeFiles}. */
  default At at(FilePath path) {
    return new At(path, this);
  }

  /** The length of the paths and extended attributes that it carries. */
  default int pathChars() {
    return 0;
  }

  /** A change with its path. */
  record At(FilePath path, PathChange change) implements SmallFiles.Change {
    @Override
    public int pathChars() {
      return path.text().length() + change.pathChars();
    }
  }

  /**
   * A precondition in a {@link ChangeGroup}. Fails with NOT_FOUND if the path does not exist, and
   * with ALREADY_EXISTS and the reason CONDITION_FAILED if something else is there.
   *
   * @param contentVersion if present, the file must have this version and no writer
   * @param xattrs if present, all the extended attributes that it must have; needs read permission
   */
  record Require(FileId file, Optional<Long> contentVersion, Optional<Xattrs> xattrs)
      implements PathChange {
    @Override
    public int pathChars() {
      return xattrs.map(Xattrs::sizeBytes).orElse(0);
    }
  }

  /**
   * A precondition that fails like {@link Require} if a file is open for writing or held, or if a
   * directory has its own quota, erasure coding policy or snapshot schedule. Needs feature level 2.
   */
  record RequireUnused() implements PathChange {}

  /**
   * A precondition that fails like {@link Require} unless the path has this mode and this ACL, as a
   * status shows them. Needs feature level 5.
   *
   * @param ofNewFile whether they are those of a file that is about to take the path. The path may
   *     then be free. What is there must also have the group of its directory, as that file will.
   */
  @Internal
  record RequirePermissions(int mode, Acl acl, boolean ofNewFile) implements PathChange {
    public RequirePermissions(int mode, Acl acl) {
      this(mode, acl, /* ofNewFile= */ false);
    }

    @Override
    public int pathChars() {
      return acl.sizeBytes();
    }
  }

  /** Creates a directory. With {@code parents}, also its ancestors, and it may exist already. */
  record Mkdir(boolean parents, int mode) implements PathChange {
    @Internal
    public static Mkdir withParents(int mode) {
      return new Mkdir(/* parents= */ true, mode);
    }

    @Internal
    public static Mkdir withoutParents(int mode) {
      return new Mkdir(/* parents= */ false, mode);
    }
  }

  /** Moves a file or directory. */
  record Rename(FilePath target, Mode mode) implements PathChange {
    /** What happens if the target exists. */
    public enum Mode {
      /** The rename fails. */
      NO_REPLACE,
      /** A file replaces a file, which moves to the trash. */
      REPLACE,
      /** As {@link RenameMode#OVERWRITE}. */
      OVERWRITE,
      /** As {@link RenameMode#INTO_DIRECTORY}. */
      INTO_DIRECTORY
    }

    public Rename(FilePath target, boolean replace) {
      this(target, replace ? Mode.REPLACE : Mode.NO_REPLACE);
    }

    public Rename(FilePath target, RenameMode mode) {
      this(target, mode == RenameMode.OVERWRITE ? Mode.OVERWRITE : Mode.INTO_DIRECTORY);
    }

    @Override
    public int pathChars() {
      return target.text().length();
    }
  }

  /**
   * Moves a path to the trash, or with {@code skipTrash} deletes it permanently.
   *
   * @param expendable whether it may be removed from the trash early. With {@code skipTrash} and
   *     without {@code recursive}, this is a mount's removal: it succeeds wherever a permanent
   *     deletion would, but from feature level 4 on it leaves an expendable trash entry.
   * @param process tells apart the processes that share a client, so that a restore can undo the
   *     removals of one of them; otherwise 0
   */
  record Delete(boolean recursive, boolean skipTrash, boolean expendable, long process)
      implements PathChange {
    public Delete(boolean recursive, boolean skipTrash, boolean expendable) {
      this(recursive, skipTrash, expendable, /* process= */ 0);
    }

    /** Returns the same removal, made by this process. */
    @Internal
    public Delete by(long caller) {
      return new Delete(recursive, skipTrash, expendable, caller);
    }

    /** Deletes a file or an empty directory without the trash. */
    @Internal
    public static Delete entryPermanently() {
      return new Delete(/* recursive= */ false, /* skipTrash= */ true, /* expendable= */ false);
    }

    /** Moves a file or an empty directory to the trash, which may drop it early. */
    @Internal
    public static Delete entryAsExpendable() {
      return new Delete(/* recursive= */ false, /* skipTrash= */ false, /* expendable= */ true);
    }

    /** Removes a file or an empty directory as a mount does. */
    @Internal
    public static Delete entryAsMount() {
      return new Delete(/* recursive= */ false, /* skipTrash= */ true, /* expendable= */ true);
    }

    @Internal
    public static Delete treePermanently() {
      return new Delete(/* recursive= */ true, /* skipTrash= */ true, /* expendable= */ false);
    }
  }

  /** Restores the file or directory that was most recently deleted at the path. */
  record Restore() implements PathChange {}

  /**
   * Moves a chosen trash entry back to its path. Needs feature level 4.
   *
   * @param keepParentTime whether the directory keeps its modification time
   */
  @Internal
  record RestoreEntry(long entry, boolean keepParentTime) implements PathChange {}

  /** Permanently deletes a chosen trash entry of the path. Needs feature level 4. */
  @Internal
  record PurgeEntry(long entry) implements PathChange {}

  /**
   * Copies a file, or a directory without its entries, with the attributes that the caller may
   * keep. The copy shares the chunks. It is private if directories had kept users from the source
   * who could reach the path. Fails with BUSY while the source is being written. Needs feature
   * level 4.
   *
   * @param entry the trash entry that has the source, or 0 if the source is not in the trash
   * @param replace whether a file at the path goes to the trash
   * @param keepParentTime whether the directory keeps its modification time
   */
  @Internal
  record CopyVersion(long entry, FilePath source, boolean replace, boolean keepParentTime)
      implements PathChange {
    /** A copy that fails if the path exists. */
    public static CopyVersion toNewPath(long entry, FilePath source) {
      return new CopyVersion(entry, source, /* replace= */ false, /* keepParentTime= */ false);
    }

    @Override
    public int pathChars() {
      return source.text().length();
    }
  }

  /** Changes the attributes that are present. */
  record SetAttributes(
      Optional<Integer> replication, Optional<Integer> mode, Optional<Long> modifiedMillis)
      implements PathChange {}

  /** Changes the owner and the group, where present. */
  record SetOwner(Optional<String> owner, Optional<String> group) implements PathChange {}

  /**
   * Replaces the lists of the {@link Acl} that are present. Only the owner may. Fails with
   * NOT_A_DIRECTORY for default entries on a file, and with INVALID_ARGUMENT for a symbolic link.
   * Needs feature level 4.
   *
   * @param access also sets the mode's permission bits. An empty list removes the named entries and
   *     the mask, and leaves the owning group what it had under that mask.
   * @param defaults an empty list removes them
   */
  record SetAcl(Optional<List<AclEntry>> access, Optional<List<AclEntry>> defaults)
      implements PathChange {
    public SetAcl {
      access = access.map(Acl::checked);
      defaults = defaults.map(Acl::checked);
    }

    /** Replaces both lists. */
    public SetAcl(Acl acl) {
      this(Optional.of(acl.access()), Optional.of(acl.defaults()));
    }

    /** Gives an inode exactly this ACL and the permission bits of this mode. */
    public static SetAcl exactly(int mode, Acl acl) {
      return new SetAcl(acl.withAccess(acl.accessOr(mode)));
    }

    /** Returns the mode that an inode has after this change. */
    public int modeAfter(int mode, Acl old) {
      if (access.isEmpty()) {
        return mode;
      }
      return access.get().isEmpty()
          ? old.modeWithoutEntries(mode)
          : old.withAccess(access.get()).applyTo(mode);
    }

    /** Returns the ACL that an inode has after this change. */
    public Acl aclAfter(Acl old) {
      return old.withAccess(access.orElse(old.access()))
          .withDefaults(defaults.orElse(old.defaults()))
          .stored();
    }

    @Override
    public int pathChars() {
      return new Acl(access.orElse(List.of()), defaults.orElse(List.of())).sizeBytes();
    }
  }

  /** Replaces a directory's file defaults. Only the owner may. Needs feature level 4. */
  record SetFileDefaults(FileDefaults defaults) implements PathChange {}

  /** Replaces a directory's quota, even if it already holds more. */
  record SetQuota(Quota quota) implements PathChange {}

  /**
   * Sets an extended attribute.
   *
   * @param xattr holds exactly one attribute
   * @param mayCreate if false, fails with NOT_FOUND unless the attribute exists
   * @param mayReplace if false, fails with ALREADY_EXISTS if the attribute exists
   */
  record SetXattr(Xattrs xattr, boolean mayCreate, boolean mayReplace) implements PathChange {
    public SetXattr {
      if (xattr.names().size() != 1) {
        throw new IllegalArgumentException("not one attribute: " + xattr);
      }
    }

    /** Sets the attribute, whether or not it exists. */
    @Internal
    public static SetXattr createOrReplace(Xattrs xattr) {
      return new SetXattr(xattr, /* mayCreate= */ true, /* mayReplace= */ true);
    }

    @Override
    public int pathChars() {
      return xattr.sizeBytes();
    }
  }

  /** Removes an extended attribute. Fails with NOT_FOUND unless it exists. */
  record RemoveXattr(String name) implements PathChange {
    public RemoveXattr {
      Xattrs.checkName(name);
    }

    @Override
    public int pathChars() {
      return name.length();
    }
  }

  /** Creates a symbolic link. The master stores the target and never follows it. */
  record CreateSymlink(String target) implements PathChange {
    public CreateSymlink {
      byte[] bytes = target.getBytes(UTF_8);
      if (bytes.length == 0
          || bytes.length >= FilePath.MAX_PATH_BYTES
          || target.indexOf('\0') >= 0
          || !new String(bytes, UTF_8).equals(target)) {
        throw invalid("the target of a symbolic link is 1 to 4095 bytes of UTF-8 without NUL");
      }
    }

    @Override
    public int pathChars() {
      return target.length();
    }
  }

  /**
   * Begins or ends the hold of the client's session on a file. A held file that is deleted or
   * replaced stays usable through {@link FilePath#ofId} until its last hold ends.
   */
  record Hold(boolean held) implements PathChange {}

  /** Begins a {@link Hold}, even on a file that has just been deleted but not yet purged. */
  record HoldOpen() implements PathChange {}

  /**
   * Makes the path another name of an existing file, or the name of a deleted file that the session
   * holds.
   *
   * @param insteadOf for a restore, the copy that the link stands for. If that copy would be made
   *     private, the link fails with PERMISSION. Ignored below feature level 5.
   */
  record CreateLink(FilePath existing, Optional<CopyVersion> insteadOf) implements PathChange {
    /** The most names of one file, including those in the trash. */
    public static final int MAX_NAMES = 1_024;

    public CreateLink(FilePath existing) {
      this(existing, Optional.empty());
    }

    @Override
    public int pathChars() {
      return existing.text().length() + insteadOf.map(CopyVersion::pathChars).orElse(0);
    }
  }

  /** Exchanges two files or directories, neither of which may contain the other. */
  record Exchange(FilePath other) implements PathChange {
    @Override
    public int pathChars() {
      return other.text().length();
    }
  }

  /**
   * Moves an entry, and leaves a {@link SpecialFile#WHITEOUT} with mode 0 at its path. Needs
   * feature level 4.
   *
   * @param move a {@link Rename} to an exact path, or a {@link Publish}
   * @param owner that of the whiteout, which only an administrator may choose
   */
  @Internal
  record Whiteout(PathChange move, Optional<SetOwner> owner) implements PathChange {
    public Whiteout {
      if (!(move instanceof Publish
          || (move instanceof Rename rename && rename.mode() != Rename.Mode.INTO_DIRECTORY))) {
        throw new IllegalArgumentException("not a rename to an exact path: " + move);
      }
    }

    public FilePath target() {
      return move instanceof Rename rename ? rename.target() : ((Publish) move).target();
    }

    @Override
    public int pathChars() {
      return move.pathChars();
    }
  }

  /** Sets the times that are present. */
  record SetTimes(ExactTimes times) implements PathChange {}

  /** Renames a file with options. */
  record Publish(FilePath target, boolean replace, PublishOptions options) implements PathChange {
    @Override
    public int pathChars() {
      return target.text().length() + options.xattrs().sizeBytes();
    }
  }

  /**
   * Changes the settings of a bucket that are present. Fails with INVALID_ARGUMENT and the reason
   * VERSIONING_STATE for a forbidden combination. Needs feature level 4.
   *
   * @param enableLock false leaves object lock as it is, because it cannot be turned off
   * @param defaultRetention if present, the new default or none
   */
  record SetVersioning(
      Optional<Versioning.State> state,
      boolean enableLock,
      Optional<Optional<DefaultRetention>> defaultRetention)
      implements PathChange {}

  /**
   * Permanently deletes a version of a key, or fails with NOT_FOUND and the reason NO_SUCH_VERSION.
   * Needs feature level 4.
   *
   * @param version if empty, the change keeps the live file, if any, as an old version and adds a
   *     delete marker, whose status is the result
   * @param onlyIfOld fails like {@link Require} if the version is the live file, or if an old file
   *     would become the latest
   * @param age if present, fails like {@link Require} unless the version is an old file of this age
   */
  record DeleteVersion(
      Optional<VersionId> version, boolean bypassGovernance, boolean onlyIfOld, Optional<Age> age)
      implements PathChange {
    /**
     * How old a version was in a listing. It gets younger if newer versions are deleted.
     *
     * @param replacedMillis when it ceased to be the latest
     * @param minNewer how many old versions and old markers of its key must be newer. The master
     *     requires at most 1,000.
     */
    public record Age(long replacedMillis, int minNewer) {}

    public DeleteVersion(Optional<VersionId> version, boolean bypassGovernance) {
      this(version, bypassGovernance, false, Optional.empty());
    }
  }

  /**
   * Sets or removes the retention of a version of a key. Needs feature level 4.
   *
   * @param version empty for the latest
   * @param clientMillis the client's time, so that a leader with a fast clock cannot shorten it
   */
  record SetRetention(
      Optional<VersionId> version,
      Optional<Retention> retention,
      long clientMillis,
      boolean bypassGovernance)
      implements PathChange {}

  /**
   * Places or releases the legal hold on a version of a key. Needs feature level 4.
   *
   * @param version empty for the latest
   */
  record SetLegalHold(Optional<VersionId> version, boolean on) implements PathChange {}

  /**
   * The reply to a change.
   *
   * @param session the client's session, unless it has ended since
   */
  record Result(FileStatus status, Optional<SessionId> session) {}
}
