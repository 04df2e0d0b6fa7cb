package io.leasefs.master.state.namespace;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Returns one instance for equal values while a checkpoint is read.
 *
 * <p>The heap may be nearly full by the end, so a value costs at most two references here, where a
 * hash map would take more than most values do. The table grows one small part at a time.
 */
final class ValuePool<T> {
  private static final int PARTS = 1024;
  private static final int MIN_SLOTS = 4;

  private final ToLongFunction<T> hash;
  private final BiPredicate<T, T> equality;

  /** Hash tables with linear probing, at most four fifths full. */
  private final List<@Nullable Object[]> parts =
      new ArrayList<>(Collections.<@Nullable Object[]>nCopies(PARTS, new Object[0]));

  private final int[] sizes = new int[PARTS];

  /** All 64 bits of the hash must be well mixed. */
  ValuePool(ToLongFunction<T> hash, BiPredicate<T, T> equality) {
    this.hash = hash;
    this.equality = equality;
  }

  T share(T value) {
    long code = hash.applyAsLong(value);
    int part = (int) code & (PARTS - 1);
    if (5L * (sizes[part] + 1) > 4L * parts.get(part).length) {
      parts.set(part, enlarged(parts.get(part)));
    }
    @Nullable Object[] slots = parts.get(part);
    int at = start(code, slots.length);
    for (T found = get(slots, at); found != null; found = get(slots, at)) {
      if (equality.test(found, value)) {
        return found;
      }
      at = (at + 1) % slots.length;
    }
    slots[at] = value;
    sizes[part]++;
    return value;
  }

  private @Nullable Object[] enlarged(@Nullable Object[] old) {
    @Nullable Object[] slots = new Object[MIN_SLOTS + old.length * 3 / 2];
    for (int from = 0; from < old.length; from++) {
      T value = get(old, from);
      if (value != null) {
        int at = start(hash.applyAsLong(value), slots.length);
        while (slots[at] != null) {
          at = (at + 1) % slots.length;
        }
        slots[at] = value;
      }
    }
    return slots;
  }

  private static int start(long code, int slots) {
    return (int) ((code >>> Integer.SIZE) % slots);
  }

  @SuppressWarnings("unchecked") // Only share() stores values.
  private @Nullable T get(@Nullable Object[] slots, int at) {
    return (T) slots[at];
  }
}
