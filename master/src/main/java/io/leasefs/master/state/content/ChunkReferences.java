package io.leasefs.master.state.content;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.chunk.RestoreTable;
import io.leasefs.master.state.inode.ChunkList;
import io.leasefs.master.state.inode.FileIndex;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.lookup.InodeLookup;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.snapshot.history.InodeVersion;
import io.leasefs.master.state.snapshot.history.SharedSnapshots;
import io.leasefs.master.state.snapshot.history.SnapshotView;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.RetainedChunks;
import io.leasefs.master.state.trash.RetainedChunks.Retained;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Finds the files that refer to a chunk, and removes such references (protocol, section 13).
 *
 * <p>Clients may still use the handle of a shared chunk after it has left their file. A writer in
 * particular asks the chunk for the outcome of its frames, and takes a chunk that no longer exists
 * for one that was truncated away. Such a chunk is therefore <em>retained</em>: a deleted file
 * without a path refers to it, and the leader delays purging that file.
 */
public final class ChunkReferences {
  private final InodeLookup lookup;
  private final InodeTree tree;
  private final ChunkTable chunks;
  private final SharedSnapshots shared;
  private final DeletedInodes deleted;
  private final RetainedChunks retainedChunks;
  private final WriterTable writers;
  private final RestoreTable restores;

  public ChunkReferences(
      InodeLookup lookup,
      InodeTree tree,
      ChunkTable chunks,
      SharedSnapshots shared,
      DeletedInodes deleted,
      RetainedChunks retainedChunks,
      WriterTable writers,
      RestoreTable restores) {
    this.lookup = lookup;
    this.tree = tree;
    this.chunks = chunks;
    this.shared = shared;
    this.deleted = deleted;
    this.retainedChunks = retainedChunks;
    this.writers = writers;
    this.restores = restores;
  }

  /** Every position of the chunk, its owner's first. */
  public List<ChunkReference> of(ChunkEntry entry) {
    List<ChunkReference> all =
        new ArrayList<>(entry.hasOwner() ? List.of(entry.owner()) : List.of());
    all.addAll(chunks.sharers(entry.handle()));
    return all;
  }

  /** The id by which chunks refer to a file. Snapshots that share a file have one such id. */
  public FileId storedId(FileId id) {
    return lookup.find(id) instanceof Inode.File file ? new FileId(shared.stored(file).id) : id;
  }

  /** Whether a file is from the backup, and neither a write nor a snapshot has taken it since. */
  public boolean isAsRestored(FileId file) {
    Inode inode = lookup.find(file);
    InodeVersion version = inode == null ? null : shared.ofCopy(inode);
    SnapshotView newest = version == null ? null : version.history.newestBefore(version.to);
    return restores.isUnwritten(file) && (newest == null || restores.isOld(newest.ordinal));
  }

  /** The files whose permissions give access to the chunk. */
  public Stream<FileId> files(ChunkEntry entry) {
    return of(entry).stream()
        .map(ChunkReference::file)
        .map(file -> retention(file).map(kept -> kept.from().file()).orElse(file));
  }

  /** Where the chunk was written, if it has been retained since. */
  public Optional<Retained> origin(ChunkEntry entry) {
    return !entry.sealedForEver()
        ? Optional.empty()
        : of(entry).stream()
            .flatMap(one -> retention(one.file()).stream())
            .filter(Retained::written)
            .findFirst();
  }

  /** Present if the file exists only to retain a chunk. */
  public Optional<Retained> retention(FileId file) {
    return retainedChunks.of(file);
  }

  /** Whether a writer that may have sent frames to the chunk still has its file open. */
  public boolean hasWriter(Retained kept) {
    return kept.written()
        && writers.openings(kept.from().file()).stream()
            .anyMatch(opening -> opening.openNumber() < kept.since());
  }

  /** Whether a file needs its own copy of the chunk in order to change it. */
  public boolean isImmutable(ChunkEntry entry) {
    return chunks.isImmutable(entry);
  }

  /**
   * The file that decides how the chunk is kept: of those not permanently deleted, the one with the
   * highest replication factor, and then a visible one.
   */
  public FileId keeper(ChunkEntry entry) {
    FileId keeper = entry.spec().file();
    if (chunks.isShared(entry.handle())) {
      int highest = 0;
      for (ChunkReference reference : of(entry)) {
        int rank = rank(reference.file());
        if (rank > highest) {
          highest = rank;
          keeper = reference.file();
        }
      }
    }
    return keeper;
  }

  private int rank(FileId id) {
    if (!(lookup.find(id) instanceof Inode.File file)) {
      return 0;
    }
    return switch (lookup.placeOf(file)) {
      case VISIBLE -> 2 * file.replication() + 1;
      case TRASH -> 2 * file.replication();
      case DELETING -> 0;
    };
  }

  // ---------------------------------------------------------------- changes

  /** Removes the chunks from this index on, from a file that has no writer to consider. */
  public void removeFrom(Inode.File file, int index) {
    for (int i = index; i < file.chunks.size(); i++) {
      chunks.release(file.chunks.get(i), file.position(i));
    }
    tree.setChunks(file, file.chunks.first(index));
  }

  /** Like {@link #removeFrom}, but retains the shared chunks that the file wrote. */
  public void truncate(Inode.File file, int index, long ordinal) {
    int count = file.chunks.size();
    FileIndex offsets = tree.index(file);
    for (int i = index; i < count; i++) {
      if (chunks.isShared(file.chunks.get(i)) && wrote(file, i)) {
        retain(file, i, offsets.offset(i), ordinal);
      }
    }
    if (!deleted.takesSteps(count - index)) {
      removeFrom(file, index);
      return;
    }
    LongStream.Builder detached = LongStream.builder();
    for (int i = index; i < count; i++) {
      ChunkHandle chunk = file.chunks.get(i);
      if (chunk.isHole()) {
        continue;
      }
      if (chunks.canDetach(chunk)) {
        detached.add(chunk.value());
      } else {
        chunks.release(chunk, file.position(i));
      }
    }
    chunks.detach(detached.build().toArray());
    tree.setChunksAndRecount(file, file.chunks.first(index), index, count);
  }

  /** Whether an index that a writer has seen may belong to another chunk by now. */
  public boolean reusesIndexes(FileId id) {
    return writers.wasTruncated(id)
        || (lookup.find(id) instanceof Inode.File file && file.attributes.sparse());
  }

  /** Appends holes of at most one chunk each. */
  public void addHoles(Inode.File file, long bytes) {
    int index = file.chunks.size();
    long size = file.chunkBytes();
    long[] holes = new long[(int) Math.ceilDiv(bytes, size)];
    Arrays.setAll(holes, i -> ChunkHandle.hole(Math.min(size, bytes - i * size)).value());
    tree.setChunksAndRecount(file, file.chunks.plus(holes), index, index + holes.length);
  }

  /** Replaces chunks that are not empty, and retains them as {@link #truncate} does. */
  public void replaceByHoles(Inode.File file, List<Integer> ascending, long ordinal) {
    if (ascending.isEmpty()) {
      return;
    }
    int from = ascending.getFirst();
    int to = ascending.getLast() + 1;
    long[] handles = IntStream.range(from, to).mapToLong(file.chunks::value).toArray();
    FileIndex index = tree.index(file);
    boolean inSteps = deleted.takesSteps(ascending.size());
    LongStream.Builder detached = LongStream.builder();
    for (int i : ascending) {
      ChunkHandle chunk = file.chunks.get(i);
      ChunkHandle hole = ChunkHandle.hole(index.length(i));
      handles[i - from] = hole.value();
      if (inSteps && chunks.canDetach(chunk)) {
        detached.add(chunk.value());
        continue;
      }
      if (chunks.isShared(chunk) && wrote(file, i)) {
        retain(file, i, index.offset(i), ordinal);
      }
      chunks.release(chunk, file.position(i));
      chunks.share(hole, file.position(i));
    }
    if (inSteps) {
      chunks.detach(detached.build().toArray());
      tree.setChunksAndRecount(file, file.chunks.with(from, handles), from, to);
    } else {
      tree.setChunks(file, file.chunks.with(from, handles));
    }
  }

  /** Puts a copy in the place of one chunk, which is retained. */
  public void replaceRetaining(ChunkEntry copy, long ordinal) {
    Inode.File file = lookup.requireFile(copy.spec().file());
    if (!file.chunks.get(copy.index()).isHole()) {
      retain(file, copy.index(), tree.offset(file, copy.index()), ordinal);
    }
    replace(copy.owner(), copy);
    // A writer's seal of the old chunk must not be taken for a seal of the copy.
    writers.markTruncated(copy.spec().file());
  }

  /** Puts another chunk at a position. It is added to the table if that is its owner's. */
  public void replace(ChunkReference position, ChunkEntry other) {
    Inode.File file = lookup.requireFile(position.file());
    chunks.release(file.chunks.get(position.index()), position);
    if (position.equals(other.owner())) {
      chunks.put(other);
    } else {
      chunks.share(other.handle(), position);
    }
    tree.setChunks(file, file.chunks.with(position.index(), other.handle().value()));
  }

  private boolean wrote(Inode.File file, int index) {
    ChunkEntry entry = chunks.get(file.chunks.get(index));
    return entry.owner().equals(file.position(index)) && !entry.sealedForEver();
  }

  private void retain(Inode.File file, int index, long offset, long ordinal) {
    ChunkHandle chunk = file.chunks.get(index);
    Inode.File holder =
        new Inode.File(
            tree.inodes.reserveIds(1, ordinal), file.name, file.attributes, file.createdMillis);
    holder.chunks = ChunkList.empty().plus(chunk.value());
    tree.inodes.add(holder);
    deleted.discard(holder);
    retainedChunks.add(
        new Retained(
            new FileId(holder.id),
            chunk,
            file.position(index),
            offset,
            wrote(file, index),
            ordinal));
    tree.shareChunks(holder);
    deleted.charge(holder, tree.retained.above(lookup.mainEntry(file)));
  }
}
