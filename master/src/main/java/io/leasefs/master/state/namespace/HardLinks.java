package io.leasefs.master.state.namespace;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.open.HoldTable;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.removal.BucketVersions;
import io.leasefs.master.state.removal.Purges;
import io.leasefs.master.state.trash.DeletedInodes;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Gives files further names.
 *
 * <p>A file with one name is its own directory entry. With the second name it leaves the tree, and
 * each name becomes an {@link Inode.Link}, which is moved, deleted, restored and purged like any
 * entry. Deleting a tree therefore needs no walk. The file takes the place of its last visible link
 * again, and is deleted when its last link is purged.
 */
public final class HardLinks {
  private final InodeLookup lookup;
  private final InodeTree tree;
  private final DeletedInodes deleted;
  private final HoldTable holdTable;
  private final WriterTable writers;
  private final Quotas quotas;
  private final Purges purges;
  private final BucketVersions versions;

  HardLinks(
      InodeLookup lookup,
      InodeTree tree,
      DeletedInodes deleted,
      HoldTable holdTable,
      WriterTable writers,
      Quotas quotas,
      Purges purges,
      BucketVersions versions) {
    this.lookup = lookup;
    this.tree = tree;
    this.deleted = deleted;
    this.holdTable = holdTable;
    this.writers = writers;
    this.quotas = quotas;
    this.purges = purges;
    this.versions = versions;
  }

  /**
   * Like {@code LinkTable.hasSeveralNames}, without the names that {@link #evictNames} would take.
   */
  public boolean hasSeveralKeptNames(Inode.File file) {
    return tree.links.entries(file).size() - expendableNames(file).count() > 1;
  }

  /** Takes the expendable names of a visible file out of the trash. */
  public void evictNames(Inode.File file) {
    expendableNames(file).toList().forEach(purges::purgeName);
  }

  private Stream<Inode> expendableNames(Inode.File file) {
    return tree.links.entries(file).stream().filter(deleted::isExpendableName);
  }

  /** Returns the new entry. A rejection has changed nothing. */
  public Inode create(
      FilePath path, FilePath existing, SessionId session, long ordinal, long wallMillis) {
    Inode.File file = lookup.requireFile(existing);
    boolean nameless =
        holdTable.unlinked().contains(file.id) && deleted.holders(file).contains(session);
    if (!nameless && (!isVisible(file) || !file.isListed())) {
      throw ErrorReason.NO_SUCH_PATH.at(existing.text());
    }
    InodeLookup.Slot slot = lookup.slotFor(path);
    Names.checkNotReserved(slot.name());
    boolean full = tree.links.entries(file).size() >= PathChange.CreateLink.MAX_NAMES;
    Optional<Inode> displaced = full ? expendableNames(file).findFirst() : Optional.empty();
    if (full && displaced.isEmpty()) {
      throw ErrorReason.LINK_LIMIT.at(existing.text());
    }
    quotas.checkLink(file, slot.existing());
    displaced.ifPresent(purges::purgeName);
    byte[] name = Names.bytes(slot.name());
    Inode entry = nameless ? undelete(file, name) : tree.addName(file, name, ordinal);
    tree.attach(slot.existing(), entry, wallMillis);
    tree.inodes.edit(file).changedMillis = wallMillis;
    versions.placed(entry, BucketVersions.Arrival.WHOLE, wallMillis);
    return entry;
  }

  private Inode undelete(Inode.File file, byte[] name) {
    holdTable.relink(file.id);
    deleted.formerAncestors.remove(file);
    writers.finishPut(file.id);
    tree.retained.remove(file);
    tree.inodes.edit(file).name = name;
    return file;
  }

  private boolean isVisible(Inode inode) {
    return lookup.placeOf(inode) == Place.VISIBLE;
  }
}
