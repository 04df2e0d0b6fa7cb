package io.leasefs.master.term;

import io.leasefs.common.model.ChunkHandle;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of chunk handles, stored as a sparse bitmap. Handles are allocated in sequence, so a
 * set of millions takes a few bytes for each.
 */
public final class ChunkSet {
  /** Bit {@code handle % 64} of word {@code handle / 64}; no word is zero. */
  private final TreeMap<Long, Long> words = new TreeMap<>();

  private long size;

  public void add(ChunkHandle chunk) {
    long word = word(chunk);
    if ((word & bit(chunk)) == 0) {
      words.put(chunk.value() >> 6, word | bit(chunk));
      size++;
    }
  }

  /** Returns whether the chunk was in the set. */
  public boolean remove(ChunkHandle chunk) {
    long word = word(chunk);
    if ((word & bit(chunk)) == 0) {
      return false;
    }
    if (word == bit(chunk)) {
      words.remove(chunk.value() >> 6);
    } else {
      words.put(chunk.value() >> 6, word & ~bit(chunk));
    }
    size--;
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
    other.words.forEach(
        (index, added) -> {
          long word = words.getOrDefault(index, 0L);
          size += Long.bitCount(added & ~word);
          words.put(index, word | added);
        });
  }

  public boolean contains(ChunkHandle chunk) {
    return (word(chunk) & bit(chunk)) != 0;
  }

  /** The lowest handle above the given one, or null. */
  public @Nullable ChunkHandle higher(ChunkHandle chunk) {
    long rest = word(chunk) & (-2L << (chunk.value() & 63));
    if (rest != 0) {
      return lowest(chunk.value() >> 6, rest);
    }
    Map.Entry<Long, Long> next = words.higherEntry(chunk.value() >> 6);
    return next == null ? null : lowest(next.getKey(), next.getValue());
  }

  /** The lowest handle; the set must not be empty. */
  public ChunkHandle first() {
    Map.Entry<Long, Long> first = words.firstEntry();
    return lowest(first.getKey(), first.getValue());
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
    return 88L * words.size();
  }

  private long word(ChunkHandle chunk) {
    return size == 0 ? 0 : words.getOrDefault(chunk.value() >> 6, 0L);
  }

  private static long bit(ChunkHandle chunk) {
    return 1L << (chunk.value() & 63);
  }

  private static ChunkHandle lowest(long index, long word) {
    return new ChunkHandle((index << 6) + Long.numberOfTrailingZeros(word));
  }
}
