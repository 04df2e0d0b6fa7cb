package io.leasefs.master.lease;

import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * At most one deadline for each key, earliest first. Equal ones keep the order of their setting.
 */
public final class Deadlines<K> {
  private record Entry<K>(K key, long nanos, long order) implements Comparable<Entry<K>> {
    @Override
    public int compareTo(Entry<K> other) {
      return nanos != other.nanos
          ? Long.compare(nanos, other.nanos)
          : Long.compare(order, other.order);
    }
  }

  private final Map<K, Entry<K>> byKey = new HashMap<>();
  private final NavigableSet<Entry<K>> byTime = new TreeSet<>();
  private long nextOrder;

  /** Sets or replaces the key's deadline. */
  public void set(K key, long nanos) {
    Entry<K> entry = new Entry<>(key, nanos, nextOrder++);
    Entry<K> before = byKey.put(key, entry);
    if (before != null) {
      byTime.remove(before);
    }
    byTime.add(entry);
  }

  /** Sets the key's deadline, unless it has an earlier one. */
  public void setIfEarlier(K key, long nanos) {
    Entry<K> before = byKey.get(key);
    if (before == null || nanos < before.nanos) {
      set(key, nanos);
    }
  }

  public void remove(K key) {
    Entry<K> before = byKey.remove(key);
    if (before != null) {
      byTime.remove(before);
    }
  }

  /** Whether the key has a deadline after this time. */
  public boolean isAfter(K key, long nanos) {
    Entry<K> entry = byKey.get(key);
    return entry != null && entry.nanos > nanos;
  }

  public boolean isEmpty() {
    return byKey.isEmpty();
  }

  /** The earliest deadline, or {@link Long#MAX_VALUE} if there is none. */
  public long next() {
    return isEmpty() ? Long.MAX_VALUE : byTime.first().nanos;
  }

  public boolean hasDue(long now) {
    return !isEmpty() && next() <= now;
  }

  /** Removes the earliest deadline, which must exist, and returns its key. */
  public K removeFirst() {
    K key = byTime.removeFirst().key;
    byKey.remove(key);
    return key;
  }
}
