package io.leasefs.master.placement;

import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** Orders a chain so that its data crosses between racks as rarely as possible. */
public final class RackOrder {
  private RackOrder() {}

  /** Moves each member up to the earlier ones of its rack. The first stays first. */
  public static <T> List<T> grouped(List<T> chain, Function<T, String> rack) {
    List<String> racks = chain.stream().map(rack).toList();
    return chain.stream()
        .sorted(Comparator.comparingInt(one -> racks.indexOf(rack.apply(one))))
        .toList();
  }
}
