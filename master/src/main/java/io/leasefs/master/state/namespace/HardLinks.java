package io.leasefs.master.state.namespace;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.quota.Quotas;
import io.leasefs.master.state.removal.BucketVersions;
import io.leasefs.master.state.removal.Purges;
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
  private final CoreTables core;
  private final Quotas quotas;
  private final Purges purges;
  private final BucketVersions versions;

  HardLinks(CoreTables core, Quotas quotas, Purges purges, BucketVersions versions) {
    this.core = core;
    this.quotas = quotas;
    this.purges = purges;
    this.versions = versions;
  }

  /**
   * Like {@code LinkTable.hasSeveralNames}, without the names that {@link #evictNames} would take.
   */
  public boolean hasSeveralKeptNames(Inode.File file) {
    return core.tree.links.entries(file).size() - expendableNames(file).count() > 1;
  }

  /** Takes the expendable names of a visible file out of the trash. */
  public void evictNames(Inode.File file) {
    expendableNames(file).toList().forEach(purges::purgeName);
  }

  private Stream<Inode> expendableNames(Inode.File file) {
    return core.tree.links.entries(file).stream().filter(core.deleted::isExpendableName);
  }

  /** Returns the new entry. A rejection has changed nothing. */
  public Inode create(
      FilePath path, FilePath existing, SessionId session, long ordinal, long wallMillis) {
    Inode.File file = core.lookup.requireFile(existing);
    boolean nameless =
        core.holdTable.unlinked().contains(file.id) && core.deleted.holders(file).contains(session);
    if (!nameless && (!core.lookup.isVisible(file) || !file.isListed())) {
      throw ErrorReason.NO_SUCH_PATH.at(existing.text());
    }
    InodeLookup.Slot slot = core.lookup.slotFor(path);
    Names.checkNotReserved(slot.name());
    boolean full = core.tree.links.entries(file).size() >= PathChange.CreateLink.MAX_NAMES;
    Optional<Inode> displaced = full ? expendableNames(file).findFirst() : Optional.empty();
    if (full && displaced.isEmpty()) {
      throw ErrorReason.LINK_LIMIT.at(existing.text());
    }
    quotas.checkLink(file, slot.existing());
    displaced.ifPresent(purges::purgeName);
    byte[] name = Names.bytes(slot.name());
    Inode entry = nameless ? undelete(file, name) : core.tree.addName(file, name, ordinal);
    core.tree.attach(slot.existing(), entry, wallMillis);
    core.inodes.edit(file).changedMillis = wallMillis;
    versions.placed(entry, BucketVersions.Arrival.WHOLE, wallMillis);
    return entry;
  }

  private Inode undelete(Inode.File file, byte[] name) {
    core.holdTable.relink(file.id);
    core.deleted.formerAncestors.remove(file);
    core.writers.finishPut(file.id);
    core.tree.retained.remove(file);
    core.inodes.edit(file).name = name;
    return file;
  }
}
