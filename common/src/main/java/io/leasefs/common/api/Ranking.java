package io.leasefs.common.api;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableMap;
import java.util.Comparator;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/** Chooses the largest entries of a map. */
@Internal
public final class Ranking {
  private Ranking() {}

  /** Returns an immutable map of at most this many entries, the largest first. */
  public static <K, V> Map<K, V> largest(Map<K, V> all, int limit, ToDoubleFunction<V> size) {
    if (all.size() <= Math.min(1, limit)) {
      return ImmutableMap.copyOf(all);
    }
    Comparator<Map.Entry<K, V>> order =
        Comparator.comparingDouble(entry -> size.applyAsDouble(entry.getValue()));
    return ImmutableMap.copyOf(all.entrySet().stream().collect(Comparators.greatest(limit, order)));
  }
}
