package io.leasefs.master.state.snapshot.history;

import io.leasefs.common.model.Ordinal;

/**
 * Gives each snapshot a range of file ids that no inode in the table has.
 *
 * <p>Such an id has the highest bit of an {@link Ordinal}'s index set. A counter fills the bits
 * below, and continues above eight bits of the generation. Ids therefore stay below 2^53 for long,
 * which matters to programs that keep inode numbers in floating point.
 */
public final class SnapshotIds {
  private static final int LOW_BITS = 47;
  private static final int HIGH_SHIFT = 56;
  private static final int GENERATIONS = 1 << 8;
  private static final long FLAG = 1L << LOW_BITS;
  private static final long LIMIT = (Long.MAX_VALUE >> HIGH_SHIFT) << LOW_BITS;

  long issued;

  public static boolean includes(long id) {
    return (id & FLAG) != 0;
  }

  boolean isExhausted() {
    return issued >= LIMIT;
  }

  /** Returns the first of this many consecutive ids. */
  long reserve(long count, long ordinal) {
    if (issued % FLAG + count > FLAG) {
      issued += FLAG - issued % FLAG;
    }
    long low = Ordinal.of(Ordinal.generation(ordinal) % GENERATIONS, FLAG + issued % FLAG);
    long first = ((issued >> LOW_BITS) << HIGH_SHIFT) | low;
    issued += count;
    return first;
  }
}
