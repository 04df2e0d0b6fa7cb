package io.leasefs.master.state.namespace;

import static io.leasefs.master.state.trash.FormerAncestors.GROUP_AND_OTHERS;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.AclEntry.Kind;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.TrashAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.removal.BucketVersions;
import io.leasefs.master.state.removal.IfExists;
import io.leasefs.master.state.removal.Successor;
import io.leasefs.master.state.trash.FormerAncestors;
import io.leasefs.master.state.trash.Trash;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Restores, copies or purges a chosen version for one caller, whose access to that version it
 * checks. A method that throws {@link LeaseFsException} has changed nothing.
 */
public final class Recoveries {
  private static final int SETUID = 04000;
  private static final int SETGID = 02000;

  private final Namespace namespace;
  private final FileAccess access;
  private final TrashAccess trash;

  public Recoveries(Namespace namespace, FileAccess access) {
    this.namespace = namespace;
    this.access = access;
    this.trash = new TrashAccess(access);
  }

  public Inode restore(FilePath path, PathChange.RestoreEntry restore, long wallMillis) {
    Trash.Entry entry = trash.requireEntry(restore.entry(), path);
    Inode.Directory parent = namespace.lookup.slotFor(path).existing();
    long modifiedMillis = restore.keepParentTime() ? parent.modifiedMillis : wallMillis;
    Inode inode = namespace.removals.putBack(entry, parent, wallMillis);
    parent.modifiedMillis = modifiedMillis;
    return inode;
  }

  public Inode purge(FilePath path, PathChange.PurgeEntry purge) {
    Trash.Entry entry = trash.requireEntry(purge.entry(), path);
    if (entry.isKept()) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          "is an old version; delete it by its version id");
    }
    if (!trash.isOwn(entry)) {
      throw access.denied(path, "did not remove it, and so may not purge it");
    }
    Inode inode = namespace.lookup.known(entry.inode());
    namespace.removals.evict(List.of(entry.ordinal()), /* anyKind= */ true);
    return inode;
  }

  public Inode copy(
      FilePath path,
      PathChange.CopyVersion copy,
      String user,
      LongSupplier ids,
      LongSupplier trashOrdinals,
      long wallMillis) {
    Inode entry = source(copy);
    Inode source = entry.named();
    Names.checkNotReserved(TrashAccess.checkNamed(path).name());
    Inode existing = copy.replace() ? namespace.lookup.entryOrNull(path) : null;
    if (existing != null) {
      namespace.writers.checkReplaceWithToken(path, namespace.lookup.requireFile(path).id, 0);
    }
    Inode.Directory parent =
        existing == null
            ? namespace.lookup.slotFor(path).existing()
            : Objects.requireNonNull(existing.parent);
    long bytes = 0;
    if (source instanceof Inode.File file) {
      checkShareable(copy.source(), file);
      bytes = namespace.usage(file).lengthBytes();
    }
    namespace.quotas.checkAdd(parent, bytes, 1, existing);
    InodeAttributes attributes = attributesOfCopy(source, user, parent).withNamed(false);
    if (!FormerAncestors.keepsOut(parent, above(copy, entry), attributes.owner())) {
      attributes = attributes.withMode(attributes.mode() & ~GROUP_AND_OTHERS);
    }
    long modifiedMillis = copy.keepParentTime() ? parent.modifiedMillis : wallMillis;
    if (existing != null) {
      namespace.removals.remove(
          existing,
          path,
          IfExists.TRASH,
          Successor.of(source),
          user,
          trashOrdinals.getAsLong(),
          wallMillis);
    }

    Inode made = source.duplicate(ids.getAsLong(), wallMillis);
    made.name = Names.bytes(path.name());
    made.attributes = namespace.inodes.share(attributes);
    made.changedMillis = wallMillis;
    if (made instanceof Inode.Directory directory) {
      directory.quota = Quota.NONE;
    }
    namespace.inodes.add(made);
    if (made instanceof Inode.File file) {
      namespace.tree.shareChunks(file);
    }
    namespace.tree.attach(parent, made, wallMillis);
    namespace.versions.placed(made, BucketVersions.Arrival.WHOLE, wallMillis);
    parent.modifiedMillis = modifiedMillis;
    return made;
  }

  /** Refuses a link in place of a copy that would be private. A file has one mode for all names. */
  public void checkLink(FilePath path, FilePath existing, PathChange.CopyVersion copy) {
    InodeAttributes file = namespace.lookup.requireFile(existing).attributes;
    Inode.Directory parent = namespace.lookup.slotFor(path).existing();
    if ((file.mode() & GROUP_AND_OTHERS) != 0
        && !FormerAncestors.keepsOut(parent, above(copy, source(copy)), file.owner())) {
      throw access.denied(path, "may not restore a hard link that more users could reach");
    }
  }

  /** The number of chunks that a copy would share; 0 if it would be refused. */
  public int chunkCount(PathChange.CopyVersion copy) {
    return sourceFile(copy).mapToInt(file -> file.chunks.size()).sum();
  }

  /** The chunks that must be sealed before a copy can share them. */
  public List<ChunkEntry> unsettledChunks(PathChange.CopyVersion copy) {
    return sourceFile(copy)
        .flatMap(file -> namespace.objectLocks.unsettledChunks(file).stream())
        .toList();
  }

  private Stream<Inode.File> sourceFile(PathChange.CopyVersion copy) {
    try {
      return source(copy).named() instanceof Inode.File file ? Stream.of(file) : Stream.empty();
    } catch (LeaseFsException refused) {
      return Stream.empty();
    }
  }

  private Inode source(PathChange.CopyVersion copy) {
    FilePath path = TrashAccess.checkNamed(copy.source());
    if (copy.entry() == 0) {
      access.check(path, 0);
    }
    Inode entry =
        copy.entry() == 0 ? namespace.lookup.requireEntry(path) : trash.require(copy.entry(), path);
    if (!entry.isListed()) {
      throw ErrorReason.NO_SUCH_PATH.at(path.text());
    }
    if ((copy.entry() != 0 && !trash.mayReach(entry))
        || !(access.owns(entry) || access.permits(entry.named(), FileMode.READ))) {
      throw access.denied(path, "may not read this version");
    }
    return entry;
  }

  private void checkShareable(FilePath path, Inode.File file) {
    if (!namespace.objectLocks.unsettledChunks(file).isEmpty()) {
      throw LeaseFsException.at(path.text(), ErrorCode.BUSY, "is still being written");
    }
    namespace.references.checkSharers(file, () -> path);
  }

  /** A user's copy belongs to that user, and gives no rights to a group that had none. */
  private InodeAttributes attributesOfCopy(Inode source, String user, Inode.Directory parent) {
    InodeAttributes old = source.attributes;
    if (access.isUnrestricted()) {
      return old;
    }
    boolean member = access.isIn(old.group());
    int mode = old.mode();
    if (source instanceof Inode.File && !(access.owns(source) && member)) {
      mode &= access.owns(source) ? ~SETGID : ~(SETUID | SETGID);
    }
    if (member || access.owns(source) || old.group().equals(parent.attributes.group())) {
      return old.withOwner(user, old.group()).withMode(mode);
    }
    Acl acl =
        new Acl(forAnotherGroup(old.acl().accessOr(mode)), forAnotherGroup(old.acl().defaults()));
    return old.withOwner(user, parent.attributes.group())
        .withPermissions(acl.applyTo(mode), acl.stored());
  }

  /** Leaves the owning group and others only what every user had. */
  private static List<AclEntry> forAnotherGroup(List<AclEntry> entries) {
    int narrowed = new Acl(entries, List.of()).narrow(0);
    int both = (narrowed >> 3) & narrowed & FileMode.ALL;
    return entries.stream()
        .map(entry ->
            entry.kind() == Kind.OWNING_GROUP || entry.kind() == Kind.OTHER
                ? entry.withPermissions(both)
                : entry)
        .toList();
  }

  /** The directories above a version, including all that not everyone could search. */
  private Set<InodeAttributes> above(PathChange.CopyVersion copy, Inode entry) {
    Set<InodeAttributes> above = new LinkedHashSet<>();
    if (copy.entry() == 0) {
      Inode at = namespace.lookup.root();
      for (String name : copy.source().names()) {
        above.add(at.attributes);
        at = Objects.requireNonNull(((Inode.Directory) at).children.get(Names.bytes(name)));
      }
    } else {
      Inode top = entry;
      for (Inode at = entry.parent; at != null; at = at.parent) {
        above.add(at.attributes);
        top = at;
      }
      FormerAncestors.Entry former = namespace.deleted.formerAncestors.of(top);
      if (former != null) {
        above.addAll(former.restricted());
      }
    }
    return above;
  }
}
