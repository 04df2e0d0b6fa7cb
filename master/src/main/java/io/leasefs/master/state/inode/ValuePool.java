package io.leasefs.master.state.inode;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Returns one instance for equal values while a checkpoint is read.
 *
 * <p>The heap may be nearly full by the end, so a value costs about 13 bytes here, where a hash map
 * would take more than most values do. The table grows one small part at a time. Each slot has 16
 * bits of its value's hash, because visiting the values to probe or grow would miss the CPU's
 * cache. Slots hold positions in a list, because the garbage collector has to track every reference
 * that is stored at a random place in an old array.
 */
public final class ValuePool<T> {
  private static final int PARTS = 1024;
  private static final int MIN_SLOTS = 4;
  private static final int BLOCK = 1024;

  /** A hash table with linear probing, at most four fifths full. */
  private static final class Part {
    int[] positions = {};

    /** Zero in a free slot. */
    char[] tags = {};

    int size;

    int start(char tag) {
      return (int) (((long) tag * tags.length) >> Character.SIZE);
    }

    int next(int slot) {
      return slot + 1 == tags.length ? 0 : slot + 1;
    }

    void enlarge() {
      int[] oldPositions = positions;
      char[] oldTags = tags;
      positions = new int[MIN_SLOTS + oldTags.length * 3 / 2];
      tags = new char[positions.length];
      for (int from = 0; from < oldTags.length; from++) {
        if (oldTags[from] != 0) {
          int at = start(oldTags[from]);
          while (tags[at] != 0) {
            at = next(at);
          }
          tags[at] = oldTags[from];
          positions[at] = oldPositions[from];
        }
      }
    }
  }

  private final ToLongFunction<T> hash;
  private final BiPredicate<T, T> equality;
  private final @Nullable Part[] parts = new Part[PARTS];
  private final List<List<T>> blocks = new ArrayList<>();
  private int size;

  /** All 64 bits of the hash must be well mixed. */
  ValuePool(ToLongFunction<T> hash, BiPredicate<T, T> equality) {
    this.hash = hash;
    this.equality = equality;
  }

  public T share(T value) {
    long code = hash.applyAsLong(value);
    Part part = part((int) code & (PARTS - 1));
    if (5L * (part.size + 1) > 4L * part.tags.length) {
      part.enlarge();
    }
    char tag = (char) Math.max(1, code >>> (Long.SIZE - Character.SIZE));
    int at = part.start(tag);
    for (; part.tags[at] != 0; at = part.next(at)) {
      if (part.tags[at] == tag && equality.test(get(part, at), value)) {
        return get(part, at);
      }
    }
    part.tags[at] = tag;
    part.positions[at] = append(value);
    part.size++;
    return value;
  }

  private Part part(int index) {
    Part part = parts[index];
    if (part == null) {
      part = new Part();
      parts[index] = part;
    }
    return part;
  }

  private int append(T value) {
    if (size % BLOCK == 0) {
      blocks.add(new ArrayList<>(BLOCK));
    }
    blocks.getLast().add(value);
    return size++;
  }

  private T get(Part part, int at) {
    int position = part.positions[at];
    return blocks.get(position / BLOCK).get(position % BLOCK);
  }
}
