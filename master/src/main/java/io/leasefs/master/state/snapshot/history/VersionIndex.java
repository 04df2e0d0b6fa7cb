package io.leasefs.master.state.snapshot.history;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of versions that takes little more than a reference for each. A search is given as a
 * predicate that is true of exactly the versions before the wanted position.
 */
final class VersionIndex {
  private static final int MAX_BLOCK = 256;

  /** No snapshot outside a block's range of ordinals contains any of its versions. */
  private static final class Block {
    final ArrayList<InodeVersion> versions;
    long from;
    long to;

    Block(List<InodeVersion> initial) {
      versions = new ArrayList<>(initial);
      measure();
    }

    void measure() {
      from = Long.MAX_VALUE;
      to = 0;
      versions.forEach(this::include);
    }

    void include(InodeVersion version) {
      from = Math.min(from, version.from);
      to = Math.max(to, version.to);
    }
  }

  private final List<Block> blocks = new ArrayList<>(0);
  private final Comparator<InodeVersion> order;
  private int size;

  VersionIndex(Comparator<InodeVersion> order) {
    this.order = order;
  }

  int size() {
    return size;
  }

  /** The first version that is not before the position. */
  @Nullable InodeVersion first(Predicate<InodeVersion> before) {
    int which = blockAt(before);
    if (which == blocks.size()) {
      return null;
    }
    List<InodeVersion> versions = blocks.get(which).versions;
    return versions.get(count(versions, before));
  }

  /** The first version of a snapshot from the position on, while the versions are in range. */
  @Nullable InodeVersion firstIn(
      long ordinal, Predicate<InodeVersion> before, Predicate<InodeVersion> inRange) {
    int start = blockAt(before);
    for (int which = start; which < blocks.size(); which++) {
      Block block = blocks.get(which);
      int at = which == start ? count(block.versions, before) : 0;
      if (ordinal < block.from || ordinal >= block.to) {
        at = block.versions.size() - 1;
      }
      for (; at < block.versions.size(); at++) {
        InodeVersion version = block.versions.get(at);
        if (!inRange.test(version)) {
          return null;
        }
        if (version.isIn(ordinal)) {
          return version;
        }
      }
    }
    return null;
  }

  void add(InodeVersion version) {
    if (size++ == 0) {
      blocks.add(new Block(List.of(version)));
      return;
    }
    int which = Math.min(blockAt(before(version)), blocks.size() - 1);
    Block block = blocks.get(which);
    block.versions.add(count(block.versions, before(version)), version);
    block.include(version);
    if (block.versions.size() == MAX_BLOCK) {
      blocks.set(which, new Block(block.versions.subList(0, MAX_BLOCK / 2)));
      blocks.add(which + 1, new Block(block.versions.subList(MAX_BLOCK / 2, MAX_BLOCK)));
    }
  }

  /** Removes a version, which must be present. */
  void remove(InodeVersion version) {
    int which = blockAt(before(version));
    ArrayList<InodeVersion> versions = blocks.get(which).versions;
    if (versions.remove(count(versions, before(version))) != version) {
      throw new IllegalStateException("no such version of inode " + version.origin);
    }
    if (versions.isEmpty()) {
      blocks.remove(which);
    } else if (Integer.bitCount(versions.size()) == 1) {
      versions.trimToSize();
    }
    size--;
  }

  /** Called after a version has ended, so that {@link #firstIn} can skip more. */
  void ended(InodeVersion version) {
    Block block = blocks.get(blockAt(before(version)));
    if (!block.versions.getLast().isOpen()) {
      block.measure();
    }
  }

  private Predicate<InodeVersion> before(InodeVersion version) {
    return other -> order.compare(other, version) < 0;
  }

  private int blockAt(Predicate<InodeVersion> before) {
    return count(blocks, block -> before.test(block.versions.getLast()));
  }

  private static <T> int count(List<T> sorted, Predicate<T> before) {
    int low = 0;
    int high = sorted.size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (before.test(sorted.get(middle))) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }
}
