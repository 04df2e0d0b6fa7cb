package io.leasefs.master.placement;

import com.google.common.math.IntMath;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A set from which random elements can be drawn in constant time each. */
final class RandomSet<T> {
  private final List<T> elements = new ArrayList<>();
  private final Map<T, Integer> positions = new HashMap<>();

  void add(T element) {
    if (positions.putIfAbsent(element, elements.size()) == null) {
      elements.add(element);
    }
  }

  void remove(T element) {
    Integer position = positions.remove(element);
    if (position != null) {
      T last = elements.removeLast();
      if (position < elements.size()) {
        elements.set(position, last);
        positions.put(last, position);
      }
    }
  }

  boolean isEmpty() {
    return elements.isEmpty();
  }

  /** A view of all elements in an order that the salt decides. Valid until the set changes. */
  List<T> shuffled(long salt) {
    return shuffled(elements, salt);
  }

  /** Steps through the list from a random start, with a random stride that reaches all of it. */
  static <T> List<T> shuffled(List<T> list, long salt) {
    int size = list.size();
    if (size <= 1) {
      return list;
    }
    int start = Math.floorMod(salt >> 32, size);
    long stride = nextCoprime(Math.floorMod((int) salt, size), size);
    return new AbstractList<>() {
      @Override
      public T get(int index) {
        return list.get((int) ((start + index * stride) % size));
      }

      @Override
      public int size() {
        return size;
      }
    };
  }

  private static int nextCoprime(int from, int size) {
    int value = from;
    while (IntMath.gcd(value, size) != 1) {
      value++;
    }
    return value;
  }
}
