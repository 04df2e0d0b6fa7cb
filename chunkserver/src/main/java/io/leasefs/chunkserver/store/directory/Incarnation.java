package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.model.Lineage;

/**
 * A server's incarnation number, which rises with each registration, and the record of past
 * registrations (its lineage). Every data directory stores them.
 */
public record Incarnation(long number, Lineage lineage) {
  /**
   * Returns a higher incarnation. The first one after a successful registration gets a new random
   * mark, by which the master tells diverged copies of a disk apart.
   */
  public Incarnation raised(long by, RandomSource random) {
    if (by < 1) {
      throw new IllegalArgumentException("by: " + by);
    }
    return new Incarnation(
        number + by,
        lineage.confirmed() == number
            ? new Lineage(number, random.nextLong() | 1, /* restored= */ false)
            : lineage);
  }

  /** The same incarnation after the master has registered it. */
  public Incarnation confirmed() {
    return new Incarnation(number, new Lineage(number, lineage.mark(), /* restored= */ false));
  }
}
