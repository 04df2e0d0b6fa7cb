package io.leasefs.client.delegation;

import com.google.common.base.Utf8;
import io.leasefs.client.write.small.Draft;
import io.leasefs.common.api.Choices;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.Xattrs;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Applies changes of names and attributes to the delegated trees as the master will, and adds them
 * to the journal. Each validates first, and throws a {@link Miss} unless the master's answer is
 * certain. No I/O and no clock.
 */
final class TreeChanges {
  private static final int CHANGE = FileMode.READ | FileMode.WRITE;
  private static final FileDefaults LINK_SETTINGS =
      new FileDefaults(1, ChunkSpec.MIN_CAPACITY, Durability.REPLICATED);
  private static final Acl.Inherited LINK_PERMISSIONS = new Acl.Inherited(0777, Acl.NONE);

  /** The master's versions are never negative, so these cannot be taken for one. */
  private static final long FIRST_VERSION = Long.MIN_VALUE;

  private final DelegatedTrees trees;
  private final FileContents contents;
  private final LocalLocks locks;
  private final Journal journal;
  private final MasterApi.Greeting defaults;
  private final long endId;
  private long nextId;

  /** The last entry that its caller must wait for, even in write-back mode. */
  private long awaited;

  TreeChanges(
      DelegatedTrees trees,
      FileContents contents,
      LocalLocks locks,
      Journal journal,
      MasterApi.Greeting defaults,
      FileId firstId) {
    this.trees = trees;
    this.contents = contents;
    this.locks = locks;
    this.journal = journal;
    this.defaults = defaults;
    this.nextId = firstId.value();
    this.endId = nextId + Delegating.IDS;
  }

  boolean hasIds() {
    return nextId < endId;
  }

  long awaited() {
    return awaited;
  }

  FileStatus create(Node directory, String name, NewEntry entry, String user, long now) {
    if (trees.entries(directory, CHANGE).containsKey(name)) {
      throw LeaseFsException.at(
          directory.path().child(name).text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
    checkXattrNames(directory, entry.xattrs().names());
    Node node = new Node(newStatus(directory, name, entry, user, now), true);
    spend(directory, 0);
    nextId++;
    attach(directory, node, now);
    locks.created(node);
    if (node.isDirectory()) {
      node.children = Node.noChildren();
    }
    if (entry.creation().isPresent()) {
      PathChange.At change = entry.creation().get().at(directory.addressOf(name));
      add(node, new Delegating.Step(change, now, Optional.of(newInode(node))), List.of());
    } else {
      contents.create(node);
      if (!entry.open()) {
        contents.commit(node);
      }
    }
    return node.status();
  }

  private FileStatus newStatus(Node parent, String name, NewEntry entry, String user, long now) {
    boolean directory = entry.creation().filter(PathChange.Mkdir.class::isInstance).isPresent();
    Optional<String> link =
        entry
            .creation()
            .filter(PathChange.CreateSymlink.class::isInstance)
            .map(creation -> ((PathChange.CreateSymlink) creation).target());
    boolean file = entry.creation().isEmpty();

    int mode = entry.mode() | (directory ? parent.mode & FileMode.SETGID : 0);
    Acl.Inherited inherited =
        link.isPresent() ? LINK_PERMISSIONS : parent.acl.inherit(mode, directory);
    FileDefaults settings =
        file
            ? Choices.of(0, 0, entry.durability())
                .remaining(parent.fileDefaults())
                .orElse(
                    new FileDefaults(
                        defaults.replication(),
                        defaults.chunkBytes(),
                        entry.durability().at(defaults.featureLevel())))
            : directory ? parent.fileDefaults() : LINK_SETTINGS;
    return new FileStatus(
        checkedPath(parent, name),
        new FileId(nextId),
        directory,
        0,
        settings.replication(),
        settings.chunkBytes(),
        settings.durability(),
        inherited.mode(),
        now,
        now,
        0,
        0,
        entry.assignment().flatMap(PathChange.SetOwner::owner).orElse(user),
        entry.assignment().flatMap(PathChange.SetOwner::group).orElse(parent.group),
        false,
        new FileDetails(
                now,
                file ? FIRST_VERSION : 0,
                link,
                entry.xattrs(),
                directory ? 2 : 1,
                ExactTimes.NONE,
                OptionalLong.empty(),
                /* xattrsHidden= */ false,
                /* timeSetSinceWrite= */ false,
                Acl.NONE,
                VersionDetails.NONE,
                0,
                Optional.empty(),
                /* beingWritten= */ false)
            .withAcl(inherited.acl()));
  }

  /** Gives a file another name. One recall must cover all its names. */
  FileStatus link(Node file, Node directory, String name, long now) {
    FilePath path = checkedPath(directory, name);
    if (trees.entries(directory, CHANGE).containsKey(name)) {
      throw LeaseFsException.at(path.text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
    trees.requireChangeable(file);
    if (file.isDirectory()
        || !file.root().equals(directory.root())
        || file.links >= PathChange.CreateLink.MAX_NAMES
        // A quota may count more than the length of a file that writers have had.
        || (file.root().budget != null && !contents.has(file))) {
      throw new Miss(Miss.Need.MASTER, directory);
    }
    spend(directory, file.length);
    contents.commit(file);
    add(
        file,
        new PathChange.CreateLink(FilePath.ofId(file.id)).at(directory.addressOf(name)),
        now,
        withAncestors(directory));
    file.otherNames.add(new Node.Name(Objects.requireNonNull(file.parent), file.name));
    file.name = name;
    file.links++;
    file.changedMillis = now;
    attach(directory, file, now);
    return file.status();
  }

  /** Removes a file or an empty directory. */
  FileStatus remove(Node directory, String name, PathChange.Delete delete, long now) {
    Node node = existing(directory, name);
    checkRemovable(node);
    FileStatus status = node.status();
    beforeRemoval(node);
    add(node, delete.at(directory.addressOf(name)), now, List.of());
    delete(node, now);
    return status;
  }

  /** A file that is replaced goes to the trash as an expendable version. */
  FileStatus rename(Node from, String name, Node to, String newName, boolean replace, long now) {
    Node moved = existing(from, name);
    Node replaced = trees.child(to, newName, CHANGE);
    if (moved.equals(replaced) && (replace || (from.equals(to) && name.equals(newName)))) {
      return moved.status();
    }
    FilePath target = checkedPath(to, newName);
    if (replaced != null && !replace) {
      throw LeaseFsException.at(target.text(), ErrorCode.ALREADY_EXISTS, "exists already");
    }
    if (to.isWithin(moved)
        || moved.shared
        || (!from.root().equals(to.root())
            && (from.root().budget != null || to.root().budget != null || hasLinksWithin(moved)))
        || (replaced != null && replaced.isDirectory() != moved.isDirectory())) {
      throw new Miss(Miss.Need.MASTER, moved);
    }
    PathChange change =
        new PathChange.Rename(to.addressOf(newName), PathChange.Rename.Mode.NO_REPLACE);
    if (replaced != null) {
      checkRemovable(replaced);
      beforeRemoval(replaced);
      change = DelegationClient.replacing(to.addressOf(newName), moved.isDirectory());
    }
    contents.commit(moved);
    add(moved, change.at(from.addressOf(name)), now, withAncestors(to));
    if (moved.isDirectory()
        && Utf8.encodedLength(target.text()) > Utf8.encodedLength(moved.path().text())) {
      awaited = journal.last(); // A path below it may become too long.
    }
    if (replaced != null) {
      delete(replaced, now);
    }
    detach(moved, now);
    moved.name = newName;
    moved.changedMillis = now;
    attach(to, moved, now);
    return moved.status();
  }

  /** Moving such a tree into another delegation could separate the names of a file. */
  private boolean hasLinksWithin(Node top) {
    return trees.below(top).stream().anyMatch(node -> !node.otherNames.isEmpty());
  }

  /** Applies changes of the owner, attributes, the ACL and extended attributes, in order. */
  Node change(Node node, List<PathChange> changes, long now) {
    trees.requireChangeable(node);
    Xattrs xattrs = node.xattrs;
    for (PathChange change : changes) {
      xattrs = validate(node, change, xattrs);
    }
    if (node.isDirectory()) {
      // Their creation would undo the new time, or lack the old permissions.
      contents.commitWithin(node);
    }
    // An empty file cannot be handed to a writer with extended attributes.
    Acl.Inherited permissions = permissionsAfter(node, changes);
    boolean merges =
        contents.isUnsent(node) && xattrs.equals(node.xattrs) && isInheritable(node, permissions);
    if (!merges) {
      contents.commit(node);
      changes.forEach(change -> add(node, change.at(FilePath.ofId(node.id)), now, List.of()));
    }
    node.xattrs = xattrs;
    node.mode = permissions.mode();
    node.acl = permissions.acl();
    node.changedMillis = now;
    changes.forEach(change -> apply(node, change));
    return node;
  }

  private static Acl.Inherited permissionsAfter(Node node, List<PathChange> changes) {
    int mode = node.mode;
    Acl acl = node.acl;
    for (PathChange change : changes) {
      if (change instanceof PathChange.SetAttributes set && set.mode().isPresent()) {
        mode = FileMode.afterUmask(set.mode().get());
        acl = acl.withMode(mode);
      } else if (change instanceof PathChange.SetAcl set) {
        mode = set.modeAfter(mode, acl);
        acl = set.aclAfter(acl);
      }
    }
    return new Acl.Inherited(mode, acl);
  }

  /** Whether the file would have this mode and ACL if it had been created with the mode. */
  private static boolean isInheritable(Node file, Acl.Inherited permissions) {
    return Objects.requireNonNull(file.parent)
        .acl
        .inherit(permissions.mode(), false)
        .equals(permissions);
  }

  /** Whether the master accepts and approves these depends on the user. */
  private void checkXattrNames(Node node, Set<String> names) {
    if (names.stream().anyMatch(Xattrs::isPrivileged) && trees.isRestricted()) {
      throw new Miss(Miss.Need.MASTER, node);
    }
  }

  private static boolean isCertain(Node node, PathChange.SetAcl set) {
    return !node.status().isSymlink()
        && (node.isDirectory() || set.defaults().map(List::isEmpty).orElse(true));
  }

  /** Returns the extended attributes after the change. */
  private Xattrs validate(Node node, PathChange change, Xattrs xattrs) {
    // The master has not sent the extended attributes of a file that the user cannot read.
    boolean complete = trees.permits(node, FileMode.READ) || contents.has(node);
    if (complete && change instanceof PathChange.SetXattr set) {
      checkXattrNames(node, set.xattr().names());
      boolean exists = xattrs.names().contains(set.xattr().names().first());
      if (exists ? set.mayReplace() : set.mayCreate()) {
        return xattrs.withAll(set.xattr());
      }
      throw exists
          ? LeaseFsException.at(
              node.path().text(), ErrorCode.ALREADY_EXISTS, "the extended attribute exists already")
          : ErrorReason.NO_SUCH_XATTR.at(node.path().text());
    }
    if (complete && change instanceof PathChange.RemoveXattr remove) {
      checkXattrNames(node, Set.of(remove.name()));
      if (!xattrs.names().contains(remove.name())) {
        throw ErrorReason.NO_SUCH_XATTR.at(node.path().text());
      }
      return xattrs.without(remove.name());
    }
    if ((complete && change instanceof PathChange.SetAttributes set && set.replication().isEmpty())
        || (complete && change instanceof PathChange.SetAcl acl && isCertain(node, acl))
        || change instanceof PathChange.SetTimes
        || (change instanceof PathChange.SetOwner && !trees.isRestricted())) {
      return xattrs;
    }
    throw new Miss(Miss.Need.MASTER, node);
  }

  private static void apply(Node node, PathChange change) {
    if (change instanceof PathChange.SetAttributes set) {
      node.modifiedMillis = set.modifiedMillis().orElse(node.modifiedMillis);
      node.times = set.modifiedMillis().isPresent() ? node.times.withoutModified() : node.times;
    } else if (change instanceof PathChange.SetTimes set) {
      node.modifiedMillis =
          set.times().modified().map(Instant::toEpochMilli).orElse(node.modifiedMillis);
      node.times = node.times.with(set.times());
    } else if (change instanceof PathChange.SetOwner set) {
      node.owner = set.owner().orElse(node.owner);
      node.group = set.group().orElse(node.group);
    }
  }

  /** Keeps a file that is about to be removed usable by its id. */
  Node hold(Node file, long now) {
    if (!trees.permits(file, FileMode.READ)) {
      trees.requireChangeable(file);
    }
    contents.release(file);
    add(file, new PathChange.Hold(true).at(FilePath.ofId(file.id)), now, List.of());
    file.held = true;
    return file;
  }

  private Node existing(Node directory, String name) {
    Node node = trees.child(directory, name, CHANGE);
    if (node == null) {
      throw ErrorReason.NO_SUCH_PATH.at(directory.path().child(name).text());
    }
    return node;
  }

  private void checkRemovable(Node node) {
    requireAllowance(node); // It makes the master wait for this removal before it refuses others.
    if (!trees.isPlain(node)
        || node.hasSnapshots
        || (node.otherNames.isEmpty() && locks.isLocked(node))) {
      throw new Miss(Miss.Need.MASTER, node);
    }
    if (node.isDirectory() && node.parts > 0) {
      throw LeaseFsException.at(node.path().text(), ErrorCode.NOT_EMPTY, "directory is not empty");
    }
  }

  /** Takes the room for a new entry. Nothing may fail afterwards. */
  private static void spend(Node directory, long bytes) {
    requireAllowance(directory);
    if (!directory.trySpend(bytes, 1)) {
      throw new Miss(Miss.Need.MASTER, directory);
    }
  }

  private static void requireAllowance(Node node) {
    Node root = node.root();
    if (root.budget != null && root.budget.isLow()) {
      throw new Miss(Miss.Need.ALLOWANCE, root);
    }
  }

  private static FilePath checkedPath(Node directory, String name) {
    if (name.startsWith(FilePath.HIDDEN_PREFIX)
        || name.indexOf('/') >= 0
        || directory.keepsSnapshotsIn(name)) {
      throw new Miss(Miss.Need.MASTER, directory);
    }
    return directory.path().child(name);
  }

  private void beforeRemoval(Node node) {
    if (node.otherNames.isEmpty()) {
      contents.release(node);
    } else {
      contents.commit(node);
    }
  }

  /** The users of a held file go on at the master, which must not find it in the tree. */
  private void delete(Node node, long now) {
    if (!node.otherNames.isEmpty()) {
      detach(node, now);
      Node.Name next = node.otherNames.remove(0);
      node.name = next.name();
      node.links--;
      node.changedMillis = now;
      node.sequence = journal.last();
      trees.link(next.directory(), node);
      return;
    }
    if (node.held) {
      awaited = journal.last();
    }
    journal.removed(node.id);
    locks.forget(node);
    detach(node, now);
  }

  private void attach(Node directory, Node node, long now) {
    trees.link(directory, node);
    directory.parts++;
    directory.links += node.isDirectory() ? 1 : 0;
    directory.modified(now);
  }

  private void detach(Node node, long now) {
    Node directory = Objects.requireNonNull(node.parent);
    trees.unlink(node);
    directory.parts--;
    directory.links -= node.isDirectory() ? 1 : 0;
    directory.modified(now);
  }

  private void add(Node node, PathChange.At change, long now, List<FileId> others) {
    add(node, new Delegating.Step(change, now, Optional.empty()), others);
  }

  private void add(Node node, Delegating.Step step, List<FileId> others) {
    List<FileId> affected = withAncestors(node);
    affected.addAll(others);
    node.sequence =
        journal.add(
            new Journal.Entry(new Draft(step), Subject.of(node), affected, Optional.empty()));
  }

  static List<FileId> withAncestors(Node node) {
    List<FileId> ids = new ArrayList<>();
    for (Node at = node; at != null; at = at.parent) {
      ids.add(at.id);
    }
    return ids;
  }

  static Delegating.NewInode newInode(Node node) {
    return new Delegating.NewInode(node.id, node.owner, node.group, node.changedMillis);
  }
}
