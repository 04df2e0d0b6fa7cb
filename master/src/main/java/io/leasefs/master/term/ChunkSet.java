package io.leasefs.master.term;

import io.leasefs.common.model.ChunkHandle;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sorted set of chunk handles, stored as a sparse bitmap. Handles are allocated in sequence, so a
 * set of millions takes a few bytes for each. Not thread-safe, even for reading.
 */
public final class ChunkSet {
  /** Has the bit {@code handle % 64} of each handle for which {@code handle / 64} is its index. */
  private static final class Word {
    final long index;
    long bits;

    Word(long index) {
      this.index = index;
    }
  }

  /** By index; no word is zero. */
  private final TreeMap<Long, Word> words = new TreeMap<>();

  /** The word of the last access, which is in the map unless it is zero. Handles come in runs. */
  private Word recent = new Word(0);

  private long size;

  public void add(ChunkHandle chunk) {
    add(chunk.value() >> 6, bit(chunk));
  }

  private void add(long index, long bits) {
    Word word = word(index);
    if (word.bits == 0) {
      words.put(index, word);
    }
    size += Long.bitCount(bits & ~word.bits);
    word.bits |= bits;
  }

  /** Returns whether the chunk was in the set. */
  public boolean remove(ChunkHandle chunk) {
    Word word = word(chunk.value() >> 6);
    if ((word.bits & bit(chunk)) == 0) {
      return false;
    }
    word.bits &= ~bit(chunk);
    if (word.bits == 0) {
      words.remove(word.index);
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
    other.words.values().forEach(added -> add(added.index, added.bits));
  }

  public boolean contains(ChunkHandle chunk) {
    return (word(chunk.value() >> 6).bits & bit(chunk)) != 0;
  }

  /** The lowest handle above the given one, or null. */
  public @Nullable ChunkHandle higher(ChunkHandle chunk) {
    long rest = word(chunk.value() >> 6).bits & (-2L << (chunk.value() & 63));
    if (rest != 0) {
      return lowest(chunk.value() >> 6, rest);
    }
    Map.Entry<Long, Word> next = words.higherEntry(chunk.value() >> 6);
    return next == null ? null : lowest(next.getKey(), next.getValue().bits);
  }

  /** The lowest handle; the set must not be empty. */
  public ChunkHandle first() {
    Word first = words.firstEntry().getValue();
    return lowest(first.index, first.bits);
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
    return 96L * words.size();
  }

  private Word word(long index) {
    if (recent.index != index) {
      Word found = words.get(index);
      recent = found != null ? found : new Word(index);
    }
    return recent;
  }

  private static long bit(ChunkHandle chunk) {
    return 1L << (chunk.value() & 63);
  }

  private static ChunkHandle lowest(long index, long word) {
    return new ChunkHandle((index << 6) + Long.numberOfTrailingZeros(word));
  }
}
