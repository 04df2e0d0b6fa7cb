package io.leasefs.master.state;

import io.leasefs.common.api.HoleChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileIndex;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Adds holes to one file (protocol, section 16). A hole is only a handle in the file's list. It is
 * at most one chunk long, so that filling it changes no other index.
 */
final class Holes {
  private final Namespace namespace;
  private final Inode.File file;

  Holes(Namespace namespace, Inode.File file) {
    this.namespace = namespace;
    this.file = file;
  }

  /** A thrown {@link LeaseFsException} is a rejection that has changed nothing. */
  void apply(HoleChange change, long ordinal, long wallMillis) {
    List<ChunkEntry> busy = inTheWay(change);
    if (!busy.isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.BUSY, "chunk " + busy.getFirst().handle() + " is still being written");
    }
    boolean changed =
        switch (change) {
          case HoleChange.Extend(long length) -> extend(length);
          case HoleChange.Punch range -> punch(range, ordinal);
        };
    namespace.inodes.markSparse(file);
    if (changed) {
      new ModificationTimes(namespace).contentChanged(file, wallMillis);
    }
  }

  List<ChunkEntry> inTheWay(HoleChange change) {
    return switch (change) {
      case HoleChange.Extend(long length) -> {
        int last = file.chunks.size() - 1;
        yield last < 0 || length <= length() || chunk(last).hasFinalLength()
            ? List.of()
            : List.of(chunk(last));
      }
      case HoleChange.Punch range ->
          within(range).stream()
              .map(index -> namespace.chunks.findActive(handle(index)))
              .filter(Objects::nonNull)
              .filter(chunk -> !Truncation.isQuiescent(chunk))
              .toList();
    };
  }

  private boolean extend(long length) {
    long missing = length - length();
    if (missing <= 0) {
      return false;
    }
    int last = file.chunks.size() - 1;
    long trailing = last < 0 ? 0 : handle(last).holeBytes();
    int kept = trailing > 0 ? last : last + 1;
    if (length > ChunkHandle.MAX_HOLE_BYTES
        || kept + Math.ceilDiv(trailing + missing, file.chunkBytes()) > HoleChange.MAX_CHUNKS) {
      throw LeaseFsException.at(
          namespace.lookup.pathOf(file).text(),
          ErrorCode.RECORD_TOO_LARGE,
          length
              + " bytes is too large: a sparse file has at most "
              + HoleChange.MAX_CHUNKS
              + " chunks");
    }
    namespace.quotas.checkGrowth(file, missing);
    namespace.references.removeFrom(file, kept);
    namespace.references.addHoles(file, trailing + missing);
    return true;
  }

  private boolean punch(HoleChange.Punch range, long ordinal) {
    List<Integer> indexes = within(range);
    FileIndex lengths = namespace.tree.index(file);
    indexes.removeIf(index -> lengths.length(index) == 0);
    namespace.references.replaceByHoles(file, indexes, ordinal);
    return !indexes.isEmpty();
  }

  /** The stored chunks that lie within the range, as far as their lengths are known. */
  private List<Integer> within(HoleChange.Punch range) {
    List<Integer> indexes = new ArrayList<>();
    FileIndex index = namespace.tree.index(file);
    // Starting at the byte before the range includes empty chunks at its start.
    int first = index.indexAt(range.start() - 1);
    long start = index.offset(first);
    for (int i = first; i < file.chunks.size() && start < range.end(); i++) {
      long end = start + index.length(i);
      if (start >= range.start() && end <= range.end() && !handle(i).isHole()) {
        indexes.add(i);
      }
      start = end;
    }
    return indexes;
  }

  private long length() {
    return namespace.tree.index(file).lengthBytes();
  }

  private ChunkHandle handle(int index) {
    return file.chunks.get(index);
  }

  private ChunkEntry chunk(int index) {
    return namespace.chunks.get(handle(index));
  }
}
