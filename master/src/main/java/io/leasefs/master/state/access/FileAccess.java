package io.leasefs.master.state.access;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.trash.FormerAncestors;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates owner, group, mode and ACL for one caller, and checks lookups. {@link
 * OperationPermissions} builds the checks for changes on it. Superusers and callers without TLS
 * pass every check.
 *
 * <p>A failed check throws PERMISSION. A path that does not exist passes if the caller may learn
 * that, and the lookup itself then reports it.
 */
public final class FileAccess {
  public static final int LIST = FileMode.READ | FileMode.EXECUTE;

  private final Function<SessionId, Optional<String>> sessionOwners;
  private final boolean unrestricted;
  private final String user;
  private final List<String> groups;
  private final SnapshotTable snapshots;
  private final SnapshotLocks snapshotLocks;
  private final PrivilegedXattrs privileged;
  final CoreTables core;

  public FileAccess(
      CoreTables core,
      SnapshotTable snapshots,
      SnapshotLocks snapshotLocks,
      PrivilegedXattrs privileged,
      Optional<Identity> caller,
      Function<SessionId, Optional<String>> sessionOwners) {
    this.snapshots = snapshots;
    this.snapshotLocks = snapshotLocks;
    this.privileged = privileged;
    this.core = core;
    this.sessionOwners = sessionOwners;
    this.unrestricted = caller.map(Identity::isSuperuser).orElse(true);
    this.user = caller.map(Identity::name).orElse("");
    this.groups = caller.map(Identity::groups).orElse(List.of());
  }

  /** The user whose deletions the caller may list, restore and empty; empty for everyone's. */
  public static Optional<String> trashOwner(Optional<Identity> caller) {
    return caller.filter(identity -> !identity.isSuperuser()).map(Identity::name);
  }

  /** Requires search permission on every ancestor, and these {@link FileMode} bits on the path. */
  public void check(FilePath path, int bits) {
    Inode inode = unrestricted ? null : resolve(path).inode();
    if (inode != null) {
      require(path, inode, bits);
    }
  }

  public void checkList(FilePath path) {
    if (!unrestricted && resolve(path).inode() instanceof Inode.Directory directory) {
      require(path, directory, LIST);
    }
  }

  /** Like {@link #checkList}, for a reply in which the directory has its full path. */
  public void checkListByName(FilePath path) {
    checkList(path);
    FilePath canonical = core.lookup.canonical(path);
    if (!unrestricted
        && !knownNames(List.of(path), /* opened= */ false).shown(canonical).equals(canonical)) {
      throw denied(path, "must name this directory by its path");
    }
  }

  /** Whether the caller may list a directory, and can find it from one that is above it. */
  public boolean mayFind(Inode top, Inode directory) {
    if (unrestricted) {
      return true;
    }
    for (Inode at = directory; at != top && at.parent != null; at = at.parent) {
      if (!permits(at.parent, FileMode.READ) && !owns(at)) {
        return false;
      }
    }
    return mayAccess(directory, LIST);
  }

  /** See {@link KnownNames}. */
  public KnownNames knownNames(List<FilePath> requested, boolean opened) {
    return new KnownNames(this, requested, opened);
  }

  /** Totals are shown only to a caller who could add them up from listings. */
  public void checkUsage(FilePath path) {
    if (!unrestricted && resolve(path).inode() instanceof Inode.Directory top) {
      forEachDirectory(top, directory -> require(path, directory, LIST));
    }
  }

  /** Users who share a quota may see its use, even if they cannot list each other's directories. */
  public void checkQuotaUsage(FilePath path) {
    if (resolve(path).inode() instanceof Inode.Directory directory
        && directory.quota.equals(Quota.NONE)) {
      checkUsage(path);
    } else {
      checkList(path);
    }
  }

  /** Fails as a recursive delete of the path would, and changes nothing. */
  public void checkDelete(FilePath path) {
    if (!unrestricted) {
      new OperationPermissions(this).checkDelete(path, /* recursive= */ true);
    }
    snapshotLocks.checkNoneWithin(core.lookup.require(path));
    snapshots.checkNoneWithin(core.lookup.require(path), path, core.lookup::pathOf);
  }

  /** Whether the caller may read the file where it is now. */
  public boolean mayRead(FileId file) {
    return unrestricted || mayAccess(core.lookup.find(file), FileMode.READ);
  }

  /** Checksums tell much about the content. An owner could change the mode and read it. */
  public boolean maySeeChecksums(FileId file) {
    if (unrestricted || !core.level.has(Feature.WITHHELD_CHECKSUMS)) {
      return true;
    }
    Inode inode = core.lookup.find(file);
    return inode != null && (owns(inode) || mayRead(file));
  }

  /** Whether the caller has the file open for writing. Its mode was checked when it was opened. */
  public boolean mayWrite(FileId file) {
    return unrestricted
        || core.writers.openings(file).stream().anyMatch(opening -> isCallers(opening.session()));
  }

  public boolean maySetTimes(FilePath path) {
    try {
      if (!unrestricted) {
        new OperationPermissions(this).checkSetTimes(path);
      }
      return true;
    } catch (LeaseFsException denied) {
      return false;
    }
  }

  private boolean isCallers(SessionId session) {
    return sessionOwners.apply(session).equals(Optional.of(user));
  }

  /**
   * Adds the extended attributes to a status that the caller has looked up, if it may read them.
   * The type of a special file needs no such permission.
   */
  public FileStatus withXattrs(FileStatus status) {
    Inode inode = core.lookup.find(status.id());
    if (inode == null || inode.xattrs().isEmpty()) {
      return status;
    }
    if (permits(inode, FileMode.READ)) {
      return status.withDetails(
          status.details().withXattrs(privileged.visible(inode, unrestricted)));
    }
    if (status.isDirectory()) {
      return status.withDetails(status.details().withHiddenXattrs());
    }
    return SpecialFile.of(inode.xattrs())
        .map(special -> status.withDetails(status.details().withXattrs(special.toXattrs())))
        .orElse(status);
  }

  public FileLayout withXattrs(FileLayout layout) {
    return new FileLayout(
        layout.file(), withXattrs(layout.status()), layout.chunks(), layout.complete());
  }

  /** Whether the caller has the file open or could open it, as the owner can after a chmod. */
  public boolean mayOpenForWrite(FileId file) {
    Inode inode = core.lookup.find(file);
    return mayWrite(file) || (inode != null && mayAccess(inode, owns(inode) ? 0 : FileMode.WRITE));
  }

  /** Like {@link #mayOpenForWrite}, but false for a file in a snapshot. */
  public boolean mayRewrite(FileId file) {
    Inode inode = core.lookup.find(file);
    return inode != null && !snapshots.isReadOnly(inode) && mayOpenForWrite(file);
  }

  public void checkOpenForWrite(FileId file) {
    if (!mayOpenForWrite(file)) {
      throw denied(file);
    }
  }

  /** Readers and writers may locate a file's chunks and report their failures. */
  public void checkLocate(FileId file) {
    if (isInternal(file) || (!mayRead(file) && !mayOpenForWrite(file))) {
      throw denied(file);
    }
  }

  /**
   * Users may not name a copy that snapshots share by its own id. Any of its snapshots would let
   * them in, but the id leads to the newest.
   */
  private boolean isInternal(FileId id) {
    Inode inode = unrestricted ? null : core.inodes.get(id.value());
    return inode != null && core.shared.isStoredCopy(inode);
  }

  /**
   * @param inode null if the path does not exist
   * @param directory the parent, or else the last ancestor that exists
   */
  record Resolved(@Nullable Inode inode, Inode.Directory directory) {}

  /** Follows a path as far as it exists, requiring search permission on the way. */
  Resolved resolve(FilePath path) {
    Inode anchor = path.anchor().map(core.lookup::find).orElse(null);
    if (anchor != null && (isInternal(new FileId(anchor.id)) || !mayAccess(anchor, 0))) {
      throw denied(new FileId(anchor.id));
    }
    if (anchor != null && core.tree.links.hasSeveralNames(anchor)) {
      // Any of its names will do, and no change of an entry accepts such a path.
      return new Resolved(path.parent().isRoot() ? anchor : null, core.lookup.root());
    }
    FilePath canonical = core.lookup.canonical(path);
    Inode.Directory directory = core.lookup.root();
    if (canonical.anchor().isPresent()) {
      return new Resolved(core.lookup.findOrNull(canonical), directory);
    }
    Inode inode = directory;
    for (String name : canonical.names()) {
      if (!(inode instanceof Inode.Directory next)) {
        return new Resolved(null, directory);
      }
      directory = next;
      require(path, directory, FileMode.EXECUTE);
      inode = directory.children.get(Names.bytes(name));
    }
    return new Resolved(inode == null ? null : inode.named(), directory);
  }

  /**
   * Like {@link #check}, from the inode upwards. Only its owner, the user who deleted it and its
   * holders reach a deleted file, and only if its former ancestors let them.
   */
  public boolean mayAccess(@Nullable Inode inode, int bits) {
    if (inode == null || !permits(inode, bits)) {
      return false;
    }
    return Loops.any(core.tree.links.entries(inode), entry -> mayReach(entry, inode));
  }

  /** Whether the caller reaches one entry. If that is deleted, owning {@code inode} counts. */
  boolean mayReach(Inode entry, Inode inode) {
    Inode top = topIfSearchable(entry);
    if (top == null || top == core.lookup.root()) {
      return top != null;
    }
    Trash.Entry deletion = core.trash.ofInode(top.id);
    if (deletion != null && deletion.isKept() && maySee(deletion)) {
      return true;
    }
    boolean held = core.deleted.holders(inode).stream().anyMatch(this::isCallers);
    if (deletion != null && deletion.isKept() && !held) {
      return false;
    }
    boolean deletedOrHeld = held || (deletion != null && deletion.user().equals(user));
    if (!core.level.has(RuleChange.REVISED_RULES)) {
      return deletedOrHeld || owns(inode);
    }
    FormerAncestors.Entry former = core.deleted.formerAncestors.of(top);
    return former == null ? deletedOrHeld : (deletedOrHeld || owns(inode)) && maySearch(former);
  }

  /**
   * Whether the caller could list the directory of an old version or a marker at its removal, and
   * is not kept out by the directories that are left of that time or have that path now.
   */
  public boolean maySee(Trash.Entry old) {
    if (unrestricted) {
      return true;
    }
    FormerAncestors.Entry former = core.deleted.formerAncestors.of(core.lookup.known(old.inode()));
    Inode directory = former == null ? null : core.lookup.find(new FileId(former.parent()));
    int depth = old.path().names().size() - 1;
    return former != null
        && permits(old.requireKept().directory(), LIST)
        && (directory == null || permits(directory, LIST))
        && maySearch(former)
        && mayListAlong(old.path(), depth, depth);
  }

  /**
   * Like {@link #mayListAlong}, for the path of a removed entry. It also checks the directories as
   * they were at the removal, because they may be gone.
   */
  public boolean mayListAbove(Trash.Entry removed, int fromDepth, int toDepth) {
    if (unrestricted) {
      return true;
    }
    FormerAncestors.Entry former =
        core.deleted.formerAncestors.of(core.lookup.known(removed.inode()));
    return mayListAlong(removed.path(), fromDepth, toDepth)
        && (former == null
            || former.between(fromDepth, toDepth).stream().allMatch(then -> permits(then, LIST)));
  }

  /**
   * Whether the caller may search the directories above a path, as far as they exist, and list
   * those of them that have these depths. The root has depth 0.
   */
  private boolean mayListAlong(FilePath path, int fromDepth, int toDepth) {
    List<String> names = unrestricted ? List.of() : path.names();
    Inode at = core.lookup.root();
    for (int depth = 0; depth < names.size() && at instanceof Inode.Directory; depth++) {
      if (!permits(at, depth >= fromDepth && depth <= toDepth ? LIST : FileMode.EXECUTE)) {
        return false;
      }
      at = Inode.listedChild(at, names.get(depth));
    }
    return true;
  }

  /** The root of the inode's tree, or null if the caller may not search a directory on the way. */
  private @Nullable Inode topIfSearchable(Inode inode) {
    Inode top = inode;
    for (Inode.Directory at = inode.parent; at != null; at = at.parent) {
      if (!permits(at, FileMode.EXECUTE)) {
        return null;
      }
      top = at;
    }
    return top;
  }

  /**
   * Checks the former ancestors as they were at the deletion, and those that remain as they are.
   */
  private boolean maySearch(FormerAncestors.Entry first) {
    FormerAncestors.Entry former = first;
    while (former != null) {
      if (!former.restricted().stream().allMatch(then -> permits(then, FileMode.EXECUTE))) {
        return false;
      }
      Inode parent = core.lookup.find(new FileId(former.parent()));
      if (parent == null) {
        return true;
      }
      Inode top = permits(parent, FileMode.EXECUTE) ? topIfSearchable(parent) : null;
      if (top == null) {
        return false;
      }
      former = core.deleted.formerAncestors.of(top);
    }
    return true;
  }

  /** Visits a directory before its subdirectories, and no files or snapshots. */
  public static void forEachDirectory(Inode.Directory top, Consumer<Inode.Directory> visitor) {
    Deque<Inode.Directory> todo = new ArrayDeque<>(List.of(top));
    while (!todo.isEmpty()) {
      Inode.Directory directory = todo.removeLast();
      visitor.accept(directory);
      for (Inode child : directory.subdirectories()) {
        if (!child.holdsSnapshots()) {
          todo.add((Inode.Directory) child);
        }
      }
    }
  }

  /** Whether the caller is a superuser, or owns the inode and has all permissions on it. */
  public boolean controls(Inode inode) {
    return unrestricted || (owns(inode) && mayAccess(inode, FileMode.ALL));
  }

  public boolean isUnrestricted() {
    return unrestricted;
  }

  public boolean is(String name) {
    return user.equals(name);
  }

  public boolean isIn(String group) {
    return groups.contains(group);
  }

  public boolean owns(Inode inode) {
    return is(inode.named().attributes.owner());
  }

  public boolean permits(Inode inode, int bits) {
    return permits(inode.attributes, bits);
  }

  public boolean permits(InodeAttributes attributes, int bits) {
    return unrestricted
        || attributes
            .acl()
            .permits(
                attributes.mode(),
                attributes.owner(),
                attributes.group(),
                user,
                groups::contains,
                bits);
  }

  public void require(FilePath requested, Inode inode, int bits) {
    if (!permits(inode, bits)) {
      boolean atRoot = inode == core.lookup.root() && bits == FileMode.WRITE;
      throw denied(
          requested,
          atRoot ? ErrorReason.ROOT_NOT_WRITABLE : ErrorReason.UNSPECIFIED,
          "needs " + FileMode.letters(bits) + " on " + describe(inode));
    }
  }

  public String describe(Inode inode) {
    return "%s (%s %s:%s)"
        .formatted(
            core.lookup.pathOf(inode),
            FileMode.format(inode.modeBits())
                + (inode.attributes.acl().access().isEmpty() ? "" : "+"),
            FileStatus.displayName(inode.attributes.owner()),
            FileStatus.displayName(inode.attributes.group()));
  }

  public LeaseFsException denied(FilePath requested, String why) {
    return denied(requested, ErrorReason.UNSPECIFIED, why);
  }

  private LeaseFsException denied(FilePath requested, ErrorReason reason, String why) {
    return LeaseFsException.at(
        requested.text(), ErrorCode.PERMISSION, reason, "permission denied: " + user + " " + why);
  }

  /** Ids can be guessed, so this error does not reveal the path. */
  LeaseFsException denied(FileId file) {
    Inode inode = core.lookup.find(file);
    return inode == null || !core.lookup.isVisible(inode)
        ? new LeaseFsException(ErrorCode.NOT_FOUND, "file " + file + ": no such file")
        : new LeaseFsException(
            ErrorCode.PERMISSION, "file " + file + ": permission denied for " + user);
  }
}
