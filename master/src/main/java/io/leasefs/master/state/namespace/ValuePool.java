package io.leasefs.master.state.namespace;

import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Returns one instance for equal values while a checkpoint is read.
 *
 * <p>The heap may be nearly full by the end, so a value costs about 9 bytes here, where a hash map
 * would take more than most values do. The table grows one small part at a time. Each slot has 16
 * bits of its value's hash, because visiting the values to probe or grow would miss the CPU's
 * cache.
 */
final class ValuePool<T> {
  private static final int PARTS = 1024;
  private static final int MIN_SLOTS = 4;

  /** A hash table with linear probing, at most four fifths full. */
  private static final class Part {
    @Nullable Object[] values = {};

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
      @Nullable Object[] oldValues = values;
      char[] oldTags = tags;
      values = new Object[MIN_SLOTS + oldTags.length * 3 / 2];
      tags = new char[values.length];
      for (int from = 0; from < oldTags.length; from++) {
        if (oldTags[from] != 0) {
          int at = start(oldTags[from]);
          while (tags[at] != 0) {
            at = next(at);
          }
          tags[at] = oldTags[from];
          values[at] = oldValues[from];
        }
      }
    }
  }

  private final ToLongFunction<T> hash;
  private final BiPredicate<T, T> equality;
  private final @Nullable Part[] parts = new Part[PARTS];

  /** All 64 bits of the hash must be well mixed. */
  ValuePool(ToLongFunction<T> hash, BiPredicate<T, T> equality) {
    this.hash = hash;
    this.equality = equality;
  }

  T share(T value) {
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
    part.values[at] = value;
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

  @SuppressWarnings("unchecked") // Only share() stores values.
  private T get(Part part, int at) {
    return (T) Objects.requireNonNull(part.values[at]);
  }
}
