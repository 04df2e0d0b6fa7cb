package io.leasefs.master.cluster;

import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of chunk handles, stored as a sparse bitmap. Consecutive handles take a few bits
 * each, and scattered ones, such as those of one server among many, 16 to 32 bytes. Not
 * thread-safe, even for reading.
 */
public final class ChunkSet {
  private static final int BLOCK_WORDS = 128;

  /**
   * Some words of the bitmap, in order. A word has the bit {@code handle % 64} of each handle for
   * which {@code handle / 64} is its index. No word is zero.
   */
  private static final class Block {
    final long lowerBound;
    long[] indexes = {};
    long[] words = {};
    int count;

    Block(long lowerBound) {
      this.lowerBound = lowerBound;
    }

    /** The position of a word, as {@link Arrays#binarySearch} returns it. */
    int find(long index) {
      return Arrays.binarySearch(indexes, 0, count, index);
    }

    void insert(int position, long index, long word) {
      if (count == words.length) {
        resize(Math.clamp(2L * count, 2, BLOCK_WORDS));
      }
      moveTail(position, position + 1);
      indexes[position] = index;
      words[position] = word;
    }

    void delete(int position) {
      moveTail(position + 1, position);
      if (count < words.length / 4) {
        resize(words.length / 2);
      }
    }

    Block copyFrom(int position, long bound) {
      Block copy = new Block(bound);
      copy.indexes = Arrays.copyOfRange(indexes, position, count);
      copy.words = Arrays.copyOfRange(words, position, count);
      copy.count = count - position;
      return copy;
    }

    Block splitOffUpperHalf() {
      Block upper = copyFrom(count / 2, indexes[count / 2]);
      count /= 2;
      resize(count);
      return upper;
    }

    ChunkHandle lowestAt(int position) {
      return lowest(indexes[position], words[position]);
    }

    private void moveTail(int from, int to) {
      System.arraycopy(indexes, from, indexes, to, count - from);
      System.arraycopy(words, from, words, to, count - from);
      count += to - from;
    }

    private void resize(int capacity) {
      indexes = Arrays.copyOf(indexes, capacity);
      words = Arrays.copyOf(words, capacity);
    }
  }

  /** By lower bound. The first block is never removed, and is the only one that can be empty. */
  private final TreeMap<Long, Block> blocks = new TreeMap<>();

  /** The block of the last access. Handles come in runs. */
  private Block recent = new Block(Long.MIN_VALUE);

  private long size;
  private long wordCount;

  public ChunkSet() {
    blocks.put(recent.lowerBound, recent);
  }

  public void add(ChunkHandle chunk) {
    add(index(chunk), bit(chunk));
  }

  private void add(long index, long bits) {
    Block block = block(index);
    int position = block.find(index);
    if (position >= 0) {
      size += Long.bitCount(bits & ~block.words[position]);
      block.words[position] |= bits;
      return;
    }
    block.insert(-position - 1, index, bits);
    size += Long.bitCount(bits);
    wordCount++;
    if (block.count == BLOCK_WORDS) {
      Block upper = block.splitOffUpperHalf();
      blocks.put(upper.lowerBound, upper);
    }
  }

  /** Returns whether the chunk was in the set. */
  public boolean remove(ChunkHandle chunk) {
    if (size == 0) {
      return false;
    }
    Block block = block(index(chunk));
    int position = block.find(index(chunk));
    if (position < 0 || (block.words[position] & bit(chunk)) == 0) {
      return false;
    }
    block.words[position] &= ~bit(chunk);
    size--;
    if (block.words[position] == 0) {
      block.delete(position);
      wordCount--;
      if (block.count == 0 && block.lowerBound != Long.MIN_VALUE) {
        blocks.remove(block.lowerBound);
      }
    }
    return true;
  }

  /** Adds or removes. */
  public void set(ChunkHandle chunk, boolean present) {
    if (present) {
      add(chunk);
    } else {
      remove(chunk);
    }
  }

  public void addAll(ChunkSet other) {
    for (Block block : other.blocks.values()) {
      for (int position = 0; position < block.count; position++) {
        add(block.indexes[position], block.words[position]);
      }
    }
  }

  /** Copies whole arrays, which is much faster than {@link #addAll}. */
  public ChunkSet copy() {
    ChunkSet copy = new ChunkSet();
    blocks.forEach((bound, block) -> copy.blocks.put(bound, block.copyFrom(0, bound)));
    copy.size = size;
    copy.wordCount = wordCount;
    return copy;
  }

  public boolean contains(ChunkHandle chunk) {
    if (size == 0) {
      return false;
    }
    Block block = block(index(chunk));
    int position = block.find(index(chunk));
    return position >= 0 && (block.words[position] & bit(chunk)) != 0;
  }

  /** The lowest handle above the given one, or null. */
  public @Nullable ChunkHandle higher(ChunkHandle chunk) {
    Block block = block(index(chunk));
    int position = block.find(index(chunk));
    long rest = position < 0 ? 0 : block.words[position] & (-2L << (chunk.value() & 63));
    if (rest != 0) {
      return lowest(index(chunk), rest);
    }
    int next = position < 0 ? -position - 1 : position + 1;
    if (next < block.count) {
      return block.lowestAt(next);
    }
    Map.Entry<Long, Block> following = blocks.higherEntry(block.lowerBound);
    return following == null ? null : following.getValue().lowestAt(0);
  }

  /** At most {@code limit} handles above the given one, ascending. */
  public List<ChunkHandle> after(ChunkHandle chunk, int limit) {
    List<ChunkHandle> page = new ArrayList<>();
    for (var next = higher(chunk); next != null && page.size() < limit; next = higher(next)) {
      page.add(next);
    }
    return page;
  }

  /** The lowest handle; the set must not be empty. */
  public ChunkHandle first() {
    Block first = blocks.firstEntry().getValue();
    return (first.count > 0 ? first : blocks.higherEntry(first.lowerBound).getValue()).lowestAt(0);
  }

  public ChunkHandle removeFirst() {
    ChunkHandle chunk = first();
    remove(chunk);
    return chunk;
  }

  public long size() {
    return size;
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** Approximate heap use. */
  public long heapBytes() {
    return 24 * wordCount + 128L * blocks.size();
  }

  /** The block to which a word belongs. */
  private Block block(long index) {
    if (recent.count == 0
        || index < recent.lowerBound
        || index > recent.indexes[recent.count - 1]) {
      recent = blocks.floorEntry(index).getValue();
    }
    return recent;
  }

  private static long index(ChunkHandle chunk) {
    return chunk.value() >> 6;
  }

  private static long bit(ChunkHandle chunk) {
    return 1L << (chunk.value() & 63);
  }

  private static ChunkHandle lowest(long index, long word) {
    return new ChunkHandle((index << 6) + Long.numberOfTrailingZeros(word));
  }
}
