package io.leasefs.master.state.namespace;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.state.namespace.FileEntry.Place;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Gives files further names, and takes them away.
 *
 * <p>A file with one name is its own directory entry. With the second name it leaves the tree, and
 * each name becomes an {@link Inode.Link}, which is moved, deleted, restored and purged like any
 * entry. Deleting a tree therefore needs no walk. The file takes the place of its last visible link
 * again, and is deleted when its last link is purged.
 */
public final class HardLinks {
  private final Namespace namespace;
  private final InodeTree tree;
  private final LinkTable table;

  HardLinks(Namespace namespace) {
    this.namespace = namespace;
    this.tree = namespace.tree;
    this.table = tree.links;
  }

  /** Whether any link still refers to the file. */
  public boolean isLinked(Inode.File file) {
    return table.isLinked(file);
  }

  /** Whether the inode has several names, including deleted ones that are not yet purged. */
  public boolean hasSeveralNames(Inode inode) {
    return table.isLinked(inode) && table.entries(inode).size() > 1;
  }

  /** Like {@link #hasSeveralNames}, without the names that {@link #evictNames} would take. */
  public boolean hasSeveralKeptNames(Inode.File file) {
    return table.entries(file).size() - expendableNames(file).count() > 1;
  }

  /** Takes the expendable names of a visible file out of the trash. */
  public void evictNames(Inode.File file) {
    expendableNames(file).toList().forEach(namespace.removals()::purgeName);
  }

  private Stream<Inode> expendableNames(Inode.File file) {
    return table.entries(file).stream().filter(namespace.removals()::isExpendableName);
  }

  /** The entries of an inode that have not been deleted. */
  public List<Inode> visibleEntries(Inode inode) {
    return table.entries(inode).stream().filter(this::isVisible).toList();
  }

  /** The POSIX link count of a file. */
  int count(Inode file) {
    if (namespace.shared.contains(file)) {
      return table.entries(file).size();
    }
    return table.isLinked(file) ? visibleEntries(file).size() : isVisible(file) ? 1 : 0;
  }

  /** The entry that stands for an inode: the oldest visible one, or else one in the trash. */
  Inode mainEntry(Inode inode) {
    if (!table.isLinked(inode)) {
      return inode;
    }
    Inode best = table.entries(inode).getFirst();
    for (Inode link : table.entries(inode)) {
      Place place = namespace.placeOf(link);
      if (place == Place.VISIBLE) {
        return link;
      }
      if (place == Place.TRASH) {
        best = link;
      }
    }
    return best;
  }

  /** Whether the file of this visible entry stays visible without it. */
  boolean isSpare(Inode entry) {
    return entry instanceof Inode.Link link && count(link.file) > 1;
  }

  /** Returns the new entry. A rejection has changed nothing. */
  public Inode create(
      FilePath path, FilePath existing, SessionId session, long ordinal, long wallMillis) {
    Inode.File file = namespace.requireFile(existing);
    boolean nameless =
        namespace.holds.unlinked().contains(file.id)
            && namespace.removals().holders(file).contains(session);
    if (!nameless && (!isVisible(file) || !file.isListed())) {
      throw ErrorReason.NO_SUCH_PATH.at(existing.text());
    }
    Namespace.Slot slot = namespace.slotFor(path, false);
    Namespace.checkNotReserved(slot.name());
    boolean full = table.entries(file).size() >= PathChange.CreateLink.MAX_NAMES;
    Optional<Inode> displaced = full ? expendableNames(file).findFirst() : Optional.empty();
    if (full && displaced.isEmpty()) {
      throw ErrorReason.LINK_LIMIT.at(existing.text());
    }
    namespace.quotas().checkLink(file, slot.existing());
    displaced.ifPresent(namespace.removals()::purgeName);
    byte[] name = Namespace.bytes(slot.name());
    Inode entry = nameless ? undelete(file, name) : addName(file, name, ordinal);
    namespace.attach(slot.existing(), entry, wallMillis);
    namespace.edit(file).changedMillis = wallMillis;
    namespace.versions().placed(entry, BucketVersions.Arrival.WHOLE, wallMillis);
    return entry;
  }

  /** Returns a new link, which has no parent yet, to a file that has a name. */
  Inode.Link addName(Inode.File file, byte[] name, long ordinal) {
    if (!table.isLinked(file)) {
      Inode.Directory parent = tree.unlink(file);
      tree.link(parent, newLink(file, file.name, ordinal));
    }
    return newLink(file, name, ordinal);
  }

  /**
   * Called when a link has been purged.
   *
   * @param origin the directory to which the link was charged
   */
  void purged(Inode.Link link, Inode.@Nullable Directory origin) {
    tree.forget(link);
    if (table.isLinked(link.file)) {
      collapse(link.file);
    } else {
      namespace.removals().deleteDetached(link.file, origin);
    }
  }

  /** Makes a file with only one link, which is visible, its own entry again. */
  public void collapse(Inode.File file) {
    // A staged copy remembers the entries of its source by id.
    if (!hasSeveralNames(file)
        && mainEntry(file) instanceof Inode.Link last
        && isVisible(last)
        && !namespace.snapshots().isFrozen(last)) {
      Inode.Directory parent = tree.unlink(last);
      tree.forget(last);
      namespace.inodes.remove(last.id);
      namespace.edit(file).name = last.name;
      tree.link(parent, file);
    }
  }

  private Inode.Link newLink(Inode.File file, byte[] name, long ordinal) {
    Inode.Link link = new Inode.Link(namespace.reserveIds(1, ordinal), name, file);
    namespace.inodes.add(link);
    table.add(link);
    return link;
  }

  private Inode undelete(Inode.File file, byte[] name) {
    namespace.holds.relink(file.id);
    namespace.formerAncestors.remove(file);
    namespace.writers().finishPut(file.id);
    tree.retained.remove(file);
    namespace.edit(file).name = name;
    return file;
  }

  private boolean isVisible(Inode inode) {
    return namespace.placeOf(inode) == Place.VISIBLE;
  }
}
