package io.leasefs.master.state.inode;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * The lengths of one file's chunks, with totals for the file and for each group of 256 chunks. It
 * finds offsets without reading the chunk table. It must not be kept beyond a read of the state.
 */
public final class FileIndex {
  private static final int GROUP = 256;

  private static final class Group {
    /** A chunk or hole has at most 1 GiB. */
    int[] lengths = new int[2];

    long lengthBytes;
    long storedBytes;
    long holeBytes;
    int chunks;
    int holes;
  }

  private final Inode.File file;
  private final List<Group> groups = new ArrayList<>(1);
  private long lengthBytes;
  private long storedBytes;
  private long holeBytes;
  private int chunks;

  /** An index in which no chunk is counted yet. */
  FileIndex(Inode.File file) {
    this.file = file;
  }

  Usage usage() {
    return new Usage(1, 0, lengthBytes, storedBytes, chunks);
  }

  public long lengthBytes() {
    return lengthBytes;
  }

  public long holeBytes() {
    return holeBytes;
  }

  /** The logged length of a chunk or hole, or a lower bound for an open chunk. */
  public long length(int index) {
    return groups.get(index / GROUP).lengths[index % GROUP];
  }

  /** The total length of the chunks before this index. */
  public long offset(int index) {
    if (index >= chunks - 1) {
      return index >= chunks ? lengthBytes : lengthBytes - length(index);
    }
    long offset = 0;
    for (int number = 0; number < index / GROUP; number++) {
      offset += groups.get(number).lengthBytes;
    }
    int[] lengths = groups.get(index / GROUP).lengths;
    for (int i = 0; i < index % GROUP; i++) {
      offset += lengths[i];
    }
    return offset;
  }

  /** The first chunk that ends after the offset, or else the last one. 0 if there is no chunk. */
  public int indexAt(long offset) {
    if (chunks == 0 || offset >= lengthBytes) {
      return Math.max(0, chunks - 1);
    }
    long left = offset;
    int number = 0;
    while (left >= groups.get(number).lengthBytes) {
      left -= groups.get(number++).lengthBytes;
    }
    int[] lengths = groups.get(number).lengths;
    int within = 0;
    while (left >= lengths[within]) {
      left -= lengths[within++];
    }
    return number * GROUP + within;
  }

  /** The index after the adjacent holes that begin here, as far as one handle can describe them. */
  public int endOfHoles(int from) {
    int end = from;
    while (end < chunks && ChunkHandle.holeBytes(file.chunks.value(end)) > 0) {
      Group group = groups.get(end / GROUP);
      end += group.holes == group.chunks ? group.chunks - end % GROUP : 1;
    }
    long limit = offset(from) + ChunkHandle.MAX_HOLE_BYTES;
    return limit < lengthBytes ? Math.min(end, indexAt(limit)) : end;
  }

  /** Counts a change of what the chunk or hole at an index adds to the file. */
  void add(int index, boolean hole, Usage change) {
    while (groups.size() <= index / GROUP) {
      groups.add(new Group());
    }
    Group group = groups.get(index / GROUP);
    int within = index % GROUP;
    if (within >= group.lengths.length) {
      group.lengths = Arrays.copyOf(group.lengths, Math.min(GROUP, 2 * within));
    }
    addToTotals(group, -1);
    group.lengths[within] += (int) change.lengthBytes();
    group.lengthBytes += change.lengthBytes();
    group.storedBytes += change.storedBytes();
    group.chunks += (int) change.chunks();
    if (hole) {
      group.holeBytes += change.lengthBytes();
      group.holes += (int) change.chunks();
    }
    addToTotals(group, 1);
  }

  /** Counts the groups that overlap a range of indexes again, from the file's current list. */
  void recount(int from, int to, IntFunction<Usage> usageAt) {
    for (int start = from - from % GROUP; start < to; start += GROUP) {
      if (start / GROUP < groups.size()) {
        addToTotals(groups.set(start / GROUP, new Group()), -1);
      }
      int end = Math.min(start + GROUP, file.chunks.size());
      for (int i = start; i < end; i++) {
        add(i, file.chunks.get(i).isHole(), usageAt.apply(i));
      }
    }
  }

  /** Frees the groups past the end of the file. */
  void trim() {
    while (!groups.isEmpty() && groups.getLast().chunks == 0) {
      groups.removeLast();
    }
  }

  private void addToTotals(Group group, int sign) {
    lengthBytes += sign * group.lengthBytes;
    storedBytes += sign * group.storedBytes;
    holeBytes += sign * group.holeBytes;
    chunks += sign * group.chunks;
  }

  boolean agreesWith(FileIndex other) {
    return usage().equals(other.usage())
        && holeBytes == other.holeBytes
        && groupTotals().equals(other.groupTotals())
        && IntStream.range(0, chunks).allMatch(i -> length(i) == other.length(i));
  }

  private List<List<Long>> groupTotals() {
    return groups.stream()
        .map(one -> List.of(one.lengthBytes, one.storedBytes, one.holeBytes, (long) one.holes))
        .toList();
  }
}
