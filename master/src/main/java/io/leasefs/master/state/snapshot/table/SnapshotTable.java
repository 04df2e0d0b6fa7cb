package io.leasefs.master.state.snapshot.table;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.InodeTable;
import io.leasefs.master.state.inode.LinkTable;
import io.leasefs.master.state.snapshot.history.SharedSnapshots;
import java.util.ArrayList;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The directories that hold snapshots, and the one large copy that may be in progress.
 *
 * <p>A snapshot's root is an entry of a {@code .snapshot} directory that is listed here. A
 * directory of that name that is not listed here has no special meaning. A snapshot from below
 * feature level 3 is an ordinary subtree; for the others, see {@link SharedSnapshots}.
 */
public final class SnapshotTable {

  private final NavigableMap<Long, Inode.Directory> holders = new TreeMap<>();

  /** The owner of each snapshot's root, which is who owned the directory at that time. */
  private final Multiset<String> owners = HashMultiset.create();

  /** The copy that is being made in slices. Its source must not change. */
  public @Nullable TreeCopy staged;

  private final LinkTable links;
  private final SharedSnapshots shared;

  public SnapshotTable(LinkTable links, SharedSnapshots shared) {
    this.links = links;
    this.shared = shared;
  }

  /** Whether no operation can concern a snapshot or a staged copy. */
  public boolean isEmpty() {
    return holders.isEmpty() && staged == null && shared.histories.isEmpty();
  }

  /** Whether the inode is part of a snapshot or of the staged copy. */
  public boolean isReadOnly(Inode inode) {
    if (shared.isStoredCopy(inode)) {
      return true;
    }
    // If one name of a file is in a snapshot, all are.
    for (Inode at = links.entries(inode).getFirst(); at != null; at = at.parent) {
      if (at.holdsSnapshots() || (staged != null && at == staged.root)) {
        return true;
      }
    }
    return false;
  }

  /** Whether the inode is part of the source of the staged copy. */
  public boolean isFrozen(Inode inode) {
    if (links.isLinked(inode)) {
      return links.entries(inode).stream().anyMatch(this::isFrozen);
    }
    for (Inode at = inode; at != null && staged != null; at = at.parent) {
      if (at.id == staged.source) {
        return true;
      }
    }
    return false;
  }

  /** The holders of the snapshots of a directory and of those below it. */
  public Stream<Inode.Directory> within(Inode.Directory top) {
    return top.usage.folders() == 1
        ? Stream.ofNullable(top.snapshotHolder())
        : holders.values().stream().filter(holder -> holder.isWithin(top));
  }

  /** Snapshots are deleted only by name, never along with their directory. */
  public void checkNoneWithin(Inode inode, FilePath path, Function<Inode, FilePath> paths) {
    if (inode instanceof Inode.Directory top) {
      within(top)
          .findFirst()
          .ifPresent(holder -> {
            throw inTheWay(path, paths.apply(holder));
          });
    }
  }

  public static LeaseFsException inTheWay(FilePath path, FilePath holder) {
    return LeaseFsException.at(
        path.text(), ErrorCode.NOT_EMPTY, "delete the snapshots of " + holder.parent() + " first");
  }

  public Stream<Inode.Directory> holders() {
    return holders.values().stream();
  }

  public long count() {
    return owners.size();
  }

  public long countOf(String owner) {
    return owners.count(owner);
  }

  /** Counts a snapshot that has been taken (1) or is being deleted (-1). */
  public void count(Inode snapshot, int change) {
    String owner = snapshot.attributes.owner();
    owners.setCount(owner, owners.count(owner) + change);
  }

  /** Throws if the counts are wrong. */
  void invariant() {
    Multiset<String> found = HashMultiset.create();
    holders().forEach(holder -> holder.children.forEach(one -> found.add(one.attributes.owner())));
    if (!found.equals(owners)) {
      throw new IllegalStateException("snapshots of " + found + ", but counted " + owners);
    }
  }

  /** The inodes that the totals of the root leave out. */
  public long inodeCount() {
    return holders.values().stream()
        .mapToLong(holder -> holder.usage.files() + holder.usage.folders())
        .sum();
  }

  public void add(Inode.Directory holder) {
    holder.holdsSnapshots = true;
    holders.put(holder.id, holder);
  }

  public void remove(Inode.Directory holder) {
    holders.remove(holder.id);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(new ArrayList<>(holders.keySet()), StateSink::number);
    snapshot.add(sink -> sink.optional(Optional.ofNullable(staged), copy -> copy.write(sink)));
  }

  public void read(StateSource source, InodeTable inodes) {
    for (long left = source.number(); left > 0; left--) {
      Inode.Directory holder = InodeCodec.directory(inodes, source.number());
      add(holder);
      holder.children.forEach(snapshot -> count(snapshot, 1));
    }
    staged = source.flag() ? TreeCopy.read(source, inodes) : null;
  }
}
