package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.model.Lineage;

/** A server's incarnation number and its lineage, as every data directory stores them. */
public record Incarnation(long number, Lineage lineage) {
  /**
   * Returns a later incarnation. The first one after a confirmed incarnation gets a new random
   * mark.
   */
  public Incarnation raised(long by, RandomSource random) {
    if (by < 1) {
      throw new IllegalArgumentException("by: " + by);
    }
    return new Incarnation(
        number + by,
        lineage.confirmed() == number
            ? new Lineage(number, random.nextLong() | 1, false)
            : lineage);
  }

  /** The same incarnation after the master has registered it. */
  public Incarnation confirmed() {
    return new Incarnation(number, new Lineage(number, lineage.mark(), false));
  }
}
