package io.leasefs.master.state.content;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.inode.ChunkList;
import io.leasefs.master.state.inode.FileIndex;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.snapshot.history.InodeVersion;
import io.leasefs.master.state.snapshot.history.SnapshotView;
import io.leasefs.master.state.trash.RetainedChunks.Retained;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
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
  private final CoreTables core;

  public ChunkReferences(CoreTables core) {
    this.core = core;
  }

  /** Every position of the chunk, its owner's first. */
  public List<ChunkReference> of(ChunkEntry entry) {
    List<ChunkReference> all =
        new ArrayList<>(entry.hasOwner() ? List.of(entry.owner()) : List.of());
    all.addAll(core.chunks.sharers(entry.handle()));
    return all;
  }

  /** The id by which chunks refer to a file. Snapshots that share a file have one such id. */
  public FileId storedId(FileId id) {
    return core.lookup.find(id) instanceof Inode.File file
        ? new FileId(core.shared.stored(file).id)
        : id;
  }

  /** Whether a file is from the backup, and neither a write nor a snapshot has taken it since. */
  public boolean isAsRestored(FileId file) {
    Inode inode = core.lookup.find(file);
    InodeVersion version = inode == null ? null : core.shared.ofCopy(inode);
    SnapshotView newest = version == null ? null : version.history.newestBefore(version.to);
    return core.restores.isUnwritten(file)
        && (newest == null || core.restores.isOld(newest.ordinal));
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
    return core.retainedChunks.of(file);
  }

  /** Whether a writer that may have sent frames to the chunk still has its file open. */
  public boolean hasWriter(Retained kept) {
    return kept.written()
        && core.writers.openings(kept.from().file()).stream()
            .anyMatch(opening -> opening.openNumber() < kept.since());
  }

  /** Throws if a chunk of the file has as many references as clones may give it. */
  public void checkSharers(Inode.File file, Supplier<FilePath> path) {
    for (ChunkHandle chunk : file.chunks) {
      if (core.chunks.sharerCount(chunk) >= ChunkTable.MAX_SHARERS) {
        throw LeaseFsException.at(
            path.get().text(),
            ErrorCode.QUOTA_EXCEEDED,
            ErrorReason.CLONE_LIMIT,
            "already has " + ChunkTable.MAX_SHARERS + ErrorReason.CLONE_LIMIT.text());
      }
    }
  }

  /** Whether a file needs its own copy of the chunk in order to change it. */
  public boolean isImmutable(ChunkEntry entry) {
    return core.chunks.isImmutable(entry);
  }

  /**
   * The file that decides how the chunk is kept: of those not permanently deleted, the one with the
   * highest replication factor, and then a visible one.
   */
  public FileId keeper(ChunkEntry entry) {
    FileId keeper = entry.spec().file();
    if (core.chunks.isShared(entry.handle())) {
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
    if (!(core.lookup.find(id) instanceof Inode.File file)) {
      return 0;
    }
    return switch (core.lookup.placeOf(file)) {
      case VISIBLE -> 2 * file.replication() + 1;
      case TRASH -> 2 * file.replication();
      case DELETING -> 0;
    };
  }

  // ---------------------------------------------------------------- changes

  /** Removes the chunks from this index on, from a file that has no writer to consider. */
  public void removeFrom(Inode.File file, int index) {
    for (int i = index; i < file.chunks.size(); i++) {
      core.chunks.release(file.chunks.get(i), file.position(i));
    }
    core.tree.setChunks(file, file.chunks.first(index));
  }

  /** Like {@link #removeFrom}, but retains the shared chunks that the file wrote. */
  public void truncate(Inode.File file, int index, long ordinal) {
    int count = file.chunks.size();
    FileIndex offsets = core.tree.index(file);
    for (int i = index; i < count; i++) {
      if (core.chunks.isShared(file.chunks.get(i)) && wrote(file, i)) {
        retain(file, i, offsets.offset(i), ordinal);
      }
    }
    if (!core.deleted.takesSteps(count - index)) {
      removeFrom(file, index);
      return;
    }
    LongStream.Builder detached = LongStream.builder();
    for (int i = index; i < count; i++) {
      ChunkHandle chunk = file.chunks.get(i);
      if (chunk.isHole()) {
        continue;
      }
      if (core.chunks.canDetach(chunk)) {
        detached.add(chunk.value());
      } else {
        core.chunks.release(chunk, file.position(i));
      }
    }
    core.chunks.detach(detached.build().toArray());
    core.tree.setChunksAndRecount(file, file.chunks.first(index), index, count);
  }

  /** Whether an index that a writer has seen may belong to another chunk by now. */
  public boolean reusesIndexes(FileId id) {
    return core.writers.wasTruncated(id)
        || (core.lookup.find(id) instanceof Inode.File file && file.attributes.sparse());
  }

  /** Appends holes of at most one chunk each. */
  public void addHoles(Inode.File file, long bytes) {
    int index = file.chunks.size();
    long size = file.chunkBytes();
    long[] holes = new long[(int) Math.ceilDiv(bytes, size)];
    Arrays.setAll(holes, i -> ChunkHandle.hole(Math.min(size, bytes - i * size)).value());
    core.tree.setChunksAndRecount(file, file.chunks.plus(holes), index, index + holes.length);
  }

  /** Replaces chunks that are not empty, and retains them as {@link #truncate} does. */
  public void replaceByHoles(Inode.File file, List<Integer> ascending, long ordinal) {
    if (ascending.isEmpty()) {
      return;
    }
    int from = ascending.getFirst();
    int to = ascending.getLast() + 1;
    long[] handles = IntStream.range(from, to).mapToLong(file.chunks::value).toArray();
    FileIndex index = core.tree.index(file);
    boolean inSteps = core.deleted.takesSteps(ascending.size());
    LongStream.Builder detached = LongStream.builder();
    for (int i : ascending) {
      ChunkHandle chunk = file.chunks.get(i);
      ChunkHandle hole = ChunkHandle.hole(index.length(i));
      handles[i - from] = hole.value();
      if (inSteps && core.chunks.canDetach(chunk)) {
        detached.add(chunk.value());
        continue;
      }
      if (core.chunks.isShared(chunk) && wrote(file, i)) {
        retain(file, i, index.offset(i), ordinal);
      }
      core.chunks.release(chunk, file.position(i));
      core.chunks.share(hole, file.position(i));
    }
    if (inSteps) {
      core.chunks.detach(detached.build().toArray());
      core.tree.setChunksAndRecount(file, file.chunks.with(from, handles), from, to);
    } else {
      core.tree.setChunks(file, file.chunks.with(from, handles));
    }
  }

  /** Puts a copy in the place of one chunk, which is retained. */
  public void replaceRetaining(ChunkEntry copy, long ordinal) {
    Inode.File file = core.lookup.requireFile(copy.spec().file());
    if (!file.chunks.get(copy.index()).isHole()) {
      retain(file, copy.index(), core.tree.offset(file, copy.index()), ordinal);
    }
    replace(copy.owner(), copy);
    // A writer's seal of the old chunk must not be taken for a seal of the copy.
    core.writers.markTruncated(copy.spec().file());
  }

  /** Puts another chunk at a position. It is added to the table if that is its owner's. */
  public void replace(ChunkReference position, ChunkEntry other) {
    Inode.File file = core.lookup.requireFile(position.file());
    core.chunks.release(file.chunks.get(position.index()), position);
    if (position.equals(other.owner())) {
      core.chunks.put(other);
    } else {
      core.chunks.share(other.handle(), position);
    }
    core.tree.setChunks(file, file.chunks.with(position.index(), other.handle().value()));
  }

  private boolean wrote(Inode.File file, int index) {
    ChunkEntry entry = core.chunks.get(file.chunks.get(index));
    return entry.owner().equals(file.position(index)) && !entry.sealedForEver();
  }

  private void retain(Inode.File file, int index, long offset, long ordinal) {
    ChunkHandle chunk = file.chunks.get(index);
    Inode.File holder =
        new Inode.File(
            core.inodes.reserveIds(1, ordinal), file.name, file.attributes, file.createdMillis);
    holder.chunks = ChunkList.empty().plus(chunk.value());
    core.inodes.add(holder);
    core.deleted.discard(holder);
    core.retainedChunks.add(
        new Retained(
            new FileId(holder.id),
            chunk,
            file.position(index),
            offset,
            wrote(file, index),
            ordinal));
    core.tree.shareChunks(holder);
    core.deleted.charge(holder, core.tree.retained.above(core.lookup.mainEntry(file)));
  }
}
