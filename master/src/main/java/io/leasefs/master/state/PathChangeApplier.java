package io.leasefs.master.state;

import io.leasefs.common.api.Changes;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.SessionId;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.namespace.EntryExchange;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.namespace.Recoveries;
import io.leasefs.master.state.reads.FileReads;
import io.leasefs.master.state.removal.IfExists;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The effects of {@link PathChange}s. Each returns its inode. A rejection has changed nothing. */
final class PathChangeApplier {
  /** A whiteout is stored as an empty file, and a client that is not a mount can write to that. */
  private static final int WHITEOUT_REPLICATION = 3;

  private final Namespace namespace;
  private final Function<SessionId, Optional<String>> sessionOwners;
  private final FileReads reads;
  private final ModificationTimes times;

  PathChangeApplier(Namespace namespace, Function<SessionId, Optional<String>> sessionOwners) {
    this.sessionOwners = sessionOwners;
    this.namespace = namespace;
    this.reads = new FileReads(namespace);
    this.times = new ModificationTimes(namespace);
  }

  /** Compares the attributes that the caller sees. Clients before 0.7 do not see approvals. */
  Inode require(FilePath path, PathChange.Require condition, ChangeContext in) {
    Inode inode = require(path, condition.file(), condition.contentVersion());
    if (condition.xattrs().isPresent()) {
      Xattrs seen = namespace.privileged.visible(inode, in.isSuperuser());
      if (!seen.withoutApprovals().equals(condition.xattrs().get().withoutApprovals())) {
        throw ErrorReason.CONDITION_FAILED.at(path.text());
      }
    }
    return entry(path, inode);
  }

  Inode require(FilePath path, PathChange.RequirePermissions condition) {
    if (condition.ofNewFile()) {
      Inode directory = namespace.lookup.requireDirectory(path.parent());
      Inode replaced = namespace.lookup.findOrNull(path);
      if (replaced == null) {
        return directory;
      }
      if (!replaced.attributes.group().equals(directory.attributes.group())) {
        throw ErrorReason.CONDITION_FAILED.at(path.text());
      }
    }
    Inode inode = namespace.lookup.require(path);
    if (inode.attributes.mode() != condition.mode()
        || !inode.attributes.acl().equals(condition.acl())) {
      throw ErrorReason.CONDITION_FAILED.at(path.text());
    }
    return entry(path, inode);
  }

  private Inode require(FilePath path, FileId file, Optional<Long> contentVersion) {
    Inode inode = namespace.lookup.require(path);
    long version = reads.status(path, inode).details().contentVersion();
    if (inode.id != file.value()
        || !contentVersion.map(it -> it == version && it != FileDetails.UNSETTLED).orElse(true)) {
      throw ErrorReason.CONDITION_FAILED.at(path.text());
    }
    return inode;
  }

  Inode requireUnused(FilePath path) {
    Inode inode = namespace.lookup.require(path);
    if (namespace.isInUse(inode)) {
      throw ErrorReason.CONDITION_FAILED.at(path.text());
    }
    return entry(path, inode);
  }

  Inode mkdir(FilePath path, PathChange.Mkdir mkdir, ChangeContext in) {
    if (mkdir.parents() && namespace.lookup.findOrNull(path) instanceof Inode.Directory existing) {
      return existing;
    }
    if (path.equals(FilePath.PUT_ASIDE) && namespace.has(RuleChange.MIRRORS) && in.isSuperuser()) {
      return namespace.createPutAside(mkdir.mode(), in.user(), in.ids(namespace), in.wallMillis());
    }
    InodeLookup.Slot slot = namespace.lookup.slotFor(path, mkdir.parents());
    return namespace.createDirectory(
        slot, mkdir.mode(), in.user(), in.ids(namespace), in.wallMillis());
  }

  Inode symlink(FilePath path, PathChange.CreateSymlink link, ChangeContext in) {
    return namespace.createSymlink(
        path, link.target(), in.user(), in.ids(namespace), in.wallMillis());
  }

  Inode link(FilePath path, PathChange.CreateLink link, ChangeContext in) {
    link.insteadOf()
        .filter(_ -> namespace.has(Feature.PRIVATE_LINKS))
        .ifPresent(copy -> recoveries(in).checkLink(path, link.existing(), copy));
    return namespace.links.create(
        path, link.existing(), in.session(), in.ordinal(), in.wallMillis());
  }

  Inode exchange(FilePath path, PathChange.Exchange exchange, ChangeContext in) {
    return EntryExchange.apply(namespace, path, exchange.other(), in.wallMillis());
  }

  Inode rename(FilePath from, PathChange.Rename rename, ChangeContext in) {
    IfExists ifExists =
        switch (rename.mode()) {
          case NO_REPLACE, INTO_DIRECTORY -> IfExists.FAIL;
          case REPLACE -> IfExists.TRASH;
          case OVERWRITE -> IfExists.DELETE;
        };
    FilePath to = namespace.lookup.renameTarget(from, rename);
    return namespace.rename(from, to, ifExists, in.user(), in.trashOrdinal(), in.wallMillis());
  }

  /** Returns the moved entry. Nothing may fail after the move. */
  Inode whiteout(
      FilePath path, PathChange.Whiteout whiteout, ChangeContext in, Supplier<Inode> move) {
    FilePath from = namespace.lookup.entryPath(path);
    FilePath to = namespace.lookup.entryPath(whiteout.target());
    Names.checkNotReserved(from.name());
    if (namespace.lookup.entryOrNull(from) != null && namespace.lookup.entryOrNull(to) == null) {
      // The move checks the directories that only the target is in. The source's own gain nothing.
      FilePath common = from.parent();
      while (!to.isWithin(common)) {
        common = common.parent();
      }
      namespace.quotas.checkAdd(namespace.lookup.requireDirectory(common), 0, 1, null);
    }
    Inode moved = move.get();
    // A move onto another name of the same file changes nothing.
    if (namespace.lookup.entryOrNull(from) == null) {
      var create =
          new SmallFiles.Create(
              from,
              /* parents= */ false,
              WHITEOUT_REPLICATION,
              ChunkSpec.MIN_CAPACITY,
              Durability.REPLICATED,
              0);
      InodeLookup.Slot slot = namespace.lookup.slotFor(from);
      Inode left =
          namespace.createFile(
              slot, create, in.session(), in.user(), in.ids(namespace), in.wallMillis());
      namespace.inodes.setXattrs(left, SpecialFile.WHITEOUT.toXattrs());
      whiteout.owner().ifPresent(owner -> setOwner(from, owner, in));
    }
    return moved;
  }

  Inode delete(FilePath path, PathChange.Delete delete, ChangeContext in) {
    return namespace.changes.byProcess(delete.process(), () -> remove(path, delete, in));
  }

  private Inode remove(FilePath path, PathChange.Delete delete, ChangeContext in) {
    if (delete.skipTrash() && delete.expendable() && !delete.recursive()) {
      return namespace.removals.unlink(path, in.user(), in.trashOrdinal(), in.wallMillis());
    }
    IfExists removal = IfExists.removal(delete.skipTrash(), delete.expendable());
    return namespace.removals.delete(
        path, delete.recursive(), removal, in.user(), in.trashOrdinal(), in.wallMillis());
  }

  Inode setVersioning(FilePath path, PathChange.SetVersioning set, ChangeContext in) {
    return namespace.buckets.set(path, set, in.wallMillis());
  }

  Inode deleteVersion(FilePath path, PathChange.DeleteVersion delete, ChangeContext in) {
    FileAccess access = namespace.accessByName(in.call().caller());
    return namespace.versions.delete(path, delete, access, in.user(), in.wallMillis());
  }

  Inode restore(FilePath path, ChangeContext in) {
    return namespace.removals.restore(
        path, FileAccess.trashOwner(in.call().caller()), in.wallMillis());
  }

  Recoveries recoveries(ChangeContext in) {
    return new Recoveries(namespace, namespace.accessByName(in.call().caller()));
  }

  Inode copy(FilePath path, PathChange.CopyVersion copy, ChangeContext in) {
    Inode made =
        recoveries(in)
            .copy(path, copy, in.user(), in.ids(namespace), in.trashOrdinals(), in.wallMillis());
    namespace.privileged.afterCopy(made, in.call().caller());
    return made;
  }

  Inode setAttributes(FilePath path, PathChange.SetAttributes set, ChangeContext in) {
    Inode inode = namespace.lookup.require(path);
    if (set.replication().isPresent()) {
      FileApplier.checkReplication(set.replication().get(), FileApplier.MAX_REPLICATION);
      if (!(inode instanceof Inode.File file)) {
        throw LeaseFsException.at(
            path.text(), ErrorCode.IS_A_DIRECTORY, "a directory has no replication factor");
      }
      namespace.setReplication(file, set.replication().get());
    }
    InodeAttributes former = inode.attributes;
    set.mode().ifPresent(mode -> namespace.inodes.setMode(inode, mode));
    set.modifiedMillis().ifPresent(modified -> times.set(inode, modified));
    namespace.edit(inode).changedMillis = in.wallMillis();
    if (set.mode().isPresent() || inode instanceof Inode.File) {
      namespace.changes.permissionsSet(inode, former, in.wallMillis());
    }
    return entry(path, inode);
  }

  Inode setTimes(FilePath path, ExactTimes set, ChangeContext in) {
    Inode inode = namespace.lookup.require(path);
    set.modified().ifPresent(modified -> times.set(inode, modified.toEpochMilli()));
    namespace.inodes.setExactTimes(inode, inode.exactTimes().with(set));
    namespace.edit(inode).changedMillis = in.wallMillis();
    if (inode instanceof Inode.File) {
      namespace.changes.attributesSet(inode, in.wallMillis());
    }
    return entry(path, inode);
  }

  Inode setOwner(FilePath path, PathChange.SetOwner set, ChangeContext in) {
    Inode inode = namespace.lookup.require(path);
    InodeAttributes former = inode.attributes;
    namespace.inodes.setOwner(
        inode,
        set.owner().orElse(inode.attributes.owner()),
        set.group().orElse(inode.attributes.group()));
    inode.changedMillis = Math.max(inode.changedMillis, in.wallMillis());
    namespace.changes.permissionsSet(inode, former, in.wallMillis());
    return entry(path, inode);
  }

  Inode setAcl(FilePath path, PathChange.SetAcl set, ChangeContext in) {
    namespace.level.require(RuleChange.ACLS);
    Inode inode = namespace.lookup.require(path);
    if (inode.linkTarget().isPresent()) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.INVALID_ARGUMENT, "a symbolic link has no ACL");
    }
    Acl old = inode.attributes.acl();
    Acl acl = set.aclAfter(old);
    if (!acl.defaults().isEmpty() && !(inode instanceof Inode.Directory)) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.NOT_A_DIRECTORY, "only a directory has a default ACL");
    }
    InodeAttributes former = inode.attributes;
    namespace.inodes.setPermissions(inode, set.modeAfter(inode.attributes.mode(), old), acl);
    inode.changedMillis = in.wallMillis();
    namespace.changes.permissionsSet(inode, former, in.wallMillis());
    return entry(path, inode);
  }

  Inode setFileDefaults(FilePath path, FileDefaults defaults, ChangeContext in) {
    namespace.level.require(RuleChange.FILE_DEFAULTS);
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    // Below that level, all files that are not synced are replicated, and a directory cannot say
    // so.
    boolean storable =
        namespace.has(Feature.SYNC_ON_CLOSE) || defaults.durability() == Durability.SYNCED;
    FileDefaults stored =
        storable ? defaults : defaults.withDurability(FileDefaults.NONE.durability());
    namespace.inodes.setFileDefaults(directory, stored.checked());
    directory.changedMillis = in.wallMillis();
    namespace.changes.attributesSet(directory, in.wallMillis());
    return directory;
  }

  Inode setQuota(FilePath path, Quota quota) {
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    namespace.tree.setQuota(directory, quota);
    return directory;
  }

  Inode setXattr(FilePath path, PathChange.SetXattr set, ChangeContext in) {
    Inode inode = namespace.lookup.require(path);
    boolean exists = inode.xattrs().names().contains(set.xattr().names().first());
    if (exists && !set.mayReplace()) {
      throw LeaseFsException.at(
          path.text(), ErrorCode.ALREADY_EXISTS, "the extended attribute exists already");
    }
    if (!exists && !set.mayCreate()) {
      throw ErrorReason.NO_SUCH_XATTR.at(path.text());
    }
    return store(entry(path, inode), added(path, inode, set.xattr(), in.user()), in.wallMillis());
  }

  /** Returns an inode's extended attributes together with new ones. */
  private Xattrs added(FilePath path, Inode inode, Xattrs more, String user) {
    namespace.privileged.checkNoOtherWriter(path, inode, more, user, sessionOwners);
    return inode.xattrs().withAll(namespace.privileged.admitted(more));
  }

  Inode removeXattr(FilePath path, String name, long now) {
    Inode inode = namespace.lookup.require(path);
    if (!inode.xattrs().names().contains(name)) {
      throw ErrorReason.NO_SUCH_XATTR.at(path.text());
    }
    return store(entry(path, inode), inode.xattrs().without(name), now);
  }

  private Inode store(Inode entry, Xattrs xattrs, long now) {
    boolean filled = entry instanceof Inode.Directory directory && directory.children.size() > 0;
    Predicate<String> recorded =
        name ->
            !name.equals(Changes.RESTORE_MARK)
                && !(entry instanceof Inode.Directory && name.startsWith(Changes.CURSOR_PREFIX))
                && !(filled && name.equals(Changes.IMPLICIT_MARK));
    if (!xattrs.filter(recorded).equals(entry.named().xattrs().filter(recorded))) {
      namespace.changes.attributesSet(entry.named(), now);
    }
    namespace.inodes.setXattrs(entry.named(), xattrs);
    entry.named().changedMillis = now;
    return entry;
  }

  /** The reply names a file with hard links as the request did. */
  private Inode entry(FilePath path, Inode inode) {
    return namespace.tree.links.hasSeveralNames(inode)
        ? namespace.lookup.requireEntry(path)
        : inode;
  }

  Inode holdOpen(FilePath path, ChangeContext in) {
    namespace.holds.checkHold(path, in.session(), in.wallMillis());
    return namespace.holds.holdOpen(path, in.session());
  }

  Inode hold(FilePath path, boolean held, ChangeContext in) {
    Inode.File file = namespace.lookup.requireFile(path);
    if (held) {
      namespace.holds.checkHold(path, in.session(), in.wallMillis());
      namespace.holds.hold(file, in.session());
    } else if (!namespace.holds.release(file.id, in.session())) {
      // Also keeps the file's status from a caller who has only guessed its id.
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "is not held by this client");
    }
    return file;
  }

  /** Renames a file, and applies the options in the same step. */
  Inode publish(FilePath from, PathChange.Publish to, String user, long ordinal, long now) {
    Inode.File file = namespace.lookup.requireFile(from);
    IfExists ifExists = check(to.target(), to.replace(), to.options());
    Xattrs xattrs = added(from, file, to.options().xattrs(), user);
    Inode moved = namespace.rename(from, to.target(), ifExists, user, ordinal, now);
    return to.options().xattrs().isEmpty() ? moved : store(moved, xattrs, now);
  }

  /** Checks the condition on the target, and returns what happens to a file that is there. */
  IfExists check(FilePath target, boolean replace, PublishOptions options) {
    if (options.expected().isPresent()) {
      PublishOptions.Expected expected = options.expected().get();
      var _ = namespace.lookup.requireFile(target);
      var _ = require(target, expected.file(), Optional.of(expected.contentVersion()));
    }
    return replace ? IfExists.removal(options.skipTrash(), options.expendable()) : IfExists.FAIL;
  }
}
