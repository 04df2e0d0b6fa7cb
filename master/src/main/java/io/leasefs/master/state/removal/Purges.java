package io.leasefs.master.state.removal;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.content.ChunkReferences;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.snapshot.table.SnapshotTable;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Removes permanently deleted inodes from the state, in bounded steps. */
public final class Purges {
  /** The files that have lost some of their chunks to a purge. */
  private final NavigableSet<Long> partlyPurged = new TreeSet<>();

  private final CoreTables core;
  private final SnapshotTable snapshots;
  private final ChunkReferences references;

  /** Removes an inode's rows from the tables of the other features. */
  private final Consumer<Inode> forget;

  public Purges(
      CoreTables core,
      SnapshotTable snapshots,
      ChunkReferences references,
      Consumer<Inode> forget) {
    this.core = core;
    this.snapshots = snapshots;
    this.references = references;
    this.forget = forget;
  }

  /** The chunks that the next {@link #purgeStep} takes from a file. */
  public List<ChunkHandle> nextToPurge(Inode.File file) {
    int count = file.chunks.size();
    return core.deleted.takesSteps(count)
        ? file.chunks.subList(count - Trash.STEP, count)
        : file.chunks;
  }

  public boolean isPartlyPurged(FileId file) {
    return partlyPurged.contains(file.value());
  }

  /**
   * Purges an inode with its chunks. If that is too much for one step, a file only loses its last
   * chunks, and a directory only passes on some of the deleted entries that are charged to it.
   */
  public void purgeStep(Inode inode) {
    boolean partly = core.deleted.takesSteps(purgeWork(inode));
    if (inode instanceof Inode.File file) {
      references.removeFrom(file, file.chunks.size() - nextToPurge(file).size());
    }
    if (!partly) {
      purge(inode);
    } else if (inode instanceof Inode.File) {
      partlyPurged.add(inode.id);
    } else {
      core.tree.retained.passOn(inode, Trash.STEP);
    }
  }

  private int purgeWork(Inode inode) {
    return inode instanceof Inode.File file
        ? file.chunks.size()
        : core.tree.retained.withOrigin(inode).size();
  }

  /** Removes a file or an empty directory that is pending deletion. */
  public void purge(Inode inode) {
    Inode.Directory origin = core.tree.retained.above(inode);
    if (inode instanceof Inode.Link last && !core.tree.links.hasSeveralNames(last.file)) {
      core.deleted.formerAncestors.inherit(last.file, last);
    }
    core.tree.retained.purge(inode);
    if (inode.parent != null) {
      core.tree.unlink(inode);
    } else {
      core.deleted.pendingDeletion.remove(inode);
    }
    partlyPurged.remove(inode.id);
    core.inodes.remove(inode.id);
    forget.accept(inode);
    if (inode instanceof Inode.Link link) {
      linkPurged(link, origin);
    }
  }

  /**
   * Evicts and purges an {@linkplain DeletedInodes#isExpendableName expendable name} in one step.
   */
  public void purgeName(Inode link) {
    Trash.Entry entry = core.trash.ofInode(link.id);
    if (entry != null) {
      core.trash.remove(entry);
    }
    purge(link);
  }

  /**
   * Called when a link has been purged.
   *
   * @param origin the directory to which the link was charged
   */
  private void linkPurged(Inode.Link link, Inode.@Nullable Directory origin) {
    core.tree.forget(link);
    if (core.tree.links.isLinked(link.file)) {
      collapse(link.file);
    } else {
      core.deleted.deleteDetached(link.file, origin);
    }
  }

  /** Makes a file with only one link, which is visible, its own entry again. */
  public void collapse(Inode.File file) {
    // A staged copy remembers the entries of its source by id.
    if (!core.tree.links.hasSeveralNames(file)
        && core.lookup.mainEntry(file) instanceof Inode.Link last
        && core.lookup.isVisible(last)
        && !snapshots.isFrozen(last)) {
      Inode.Directory parent = core.tree.unlink(last);
      core.tree.forget(last);
      core.inodes.remove(last.id);
      core.inodes.edit(file).name = last.name;
      core.tree.link(parent, file);
    }
  }

  /**
   * Up to {@code limit} empty directories and free files that are pending deletion. The list also
   * ends once they have that many chunks and charges, and at least those of one step.
   */
  public List<FileId> purgeable(int limit, Predicate<Inode.File> free) {
    List<FileId> found = new ArrayList<>();
    long work = 0;
    for (Inode inode : pendingTrees()) {
      if (found.size() >= limit || work >= Math.max(limit, Trash.STEP)) {
        break;
      }
      boolean ready =
          switch (inode) {
            case Inode.Directory directory -> directory.children.size() == 0;
            case Inode.File file -> free.test(file);
            case Inode.Link _ -> true;
          };
      if (ready) {
        found.add(new FileId(inode.id));
        work += purgeWork(inode);
      }
    }
    return found;
  }

  /**
   * Those of the files that are permanently deleted. Visits them or the deleted, whichever are
   * fewer.
   */
  public List<FileId> deletedAmong(Set<FileId> files) {
    Set<FileId> candidates = new TreeSet<>();
    int visits = 0;
    for (Inode inode : pendingTrees()) {
      if (++visits > files.size()) {
        candidates = files;
        break;
      }
      FileId id = new FileId(inode.named().id);
      if (files.contains(id)) {
        candidates.add(id);
      }
    }
    return candidates.stream()
        .filter(file -> core.lookup.placeOf(core.lookup.known(file.value())) == Place.DELETING)
        .toList();
  }

  /** Walks everything that is pending deletion, depth first and only as far as it is read. */
  private Iterable<Inode> pendingTrees() {
    Traverser<Inode> walk =
        Traverser.forTree(inode ->
            inode instanceof Inode.Directory directory ? directory.children : List.<Inode>of());
    return Iterables.concat(
        Iterables.transform(core.deleted.pendingDeletion, top -> walk.depthFirstPreOrder(top)));
  }

  public void capturePartlyPurged(StateSnapshot snapshot) {
    snapshot.addList(new ArrayList<>(partlyPurged), StateSink::number);
  }

  public void readPartlyPurged(StateSource source) {
    source.numbers(partlyPurged::add);
  }
}
