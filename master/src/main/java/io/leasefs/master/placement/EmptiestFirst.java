package io.leasefs.master.placement;

import io.leasefs.common.model.ServerId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Servers in the order of their load, kept by rack so that a search can pass over whole racks. */
final class EmptiestFirst {
  record Entry(ServerId server, String rack, double load) {}

  private static final Comparator<Entry> ORDER =
      Comparator.comparingDouble(Entry::load).thenComparing(Entry::server);

  private final Map<String, NavigableSet<Entry>> byRack = new HashMap<>();
  private final NavigableSet<Entry> firstOfEachRack = new TreeSet<>(ORDER);

  void add(Entry entry) {
    NavigableSet<Entry> rack = byRack.computeIfAbsent(entry.rack(), _ -> new TreeSet<>(ORDER));
    if (!rack.isEmpty()) {
      firstOfEachRack.remove(rack.first());
    }
    rack.add(entry);
    firstOfEachRack.add(rack.first());
  }

  /** Returns whether it was there. */
  boolean remove(Entry entry) {
    NavigableSet<Entry> rack = Objects.requireNonNull(byRack.get(entry.rack()));
    boolean removed = rack.remove(entry);
    if (firstOfEachRack.remove(entry) && !rack.isEmpty()) {
      firstOfEachRack.add(rack.first());
    }
    return removed;
  }

  /** The emptiest accepted server on the accepted racks, up to the given load. */
  Optional<Entry> first(Predicate<String> racks, double maxLoad, Predicate<ServerId> accepts) {
    Entry best = null;
    for (Entry first : firstOfEachRack) {
      if (first.load() > maxLoad || !isBefore(first, best)) {
        break;
      }
      if (racks.test(first.rack())) {
        Entry found = firstOn(first.rack(), maxLoad, accepts).orElse(null);
        best = found != null && isBefore(found, best) ? found : best;
      }
    }
    return Optional.ofNullable(best);
  }

  Optional<Entry> firstOn(String rack, double maxLoad, Predicate<ServerId> accepts) {
    return Objects.requireNonNull(byRack.get(rack)).stream()
        .takeWhile(entry -> entry.load() <= maxLoad)
        .filter(entry -> accepts.test(entry.server()))
        .findFirst();
  }

  private static boolean isBefore(Entry entry, @Nullable Entry other) {
    return other == null || ORDER.compare(entry, other) < 0;
  }
}
