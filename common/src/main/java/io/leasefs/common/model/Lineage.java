package io.leasefs.common.model;

/**
 * Evidence that a disk is the one its server last registered with, and not an older image such as a
 * restored snapshot (protocol, section 1).
 *
 * <p>The incarnation is not enough: every start increments it, so an old image that is started
 * often enough overtakes the log. The newest incarnation confirmed by the masters does not grow
 * with a start, but the log may legitimately be ahead of it if a reply was lost. All later
 * incarnations therefore share one random mark. It is written to the disk before the first of them
 * registers, so an earlier image cannot contain it.
 *
 * @param confirmed the newest incarnation that the disk records as registered
 * @param mark shared by all later incarnations; 0 from releases without marks
 * @param restored whether the disk is known to be an old image, whose open replicas have been
 *     abandoned
 */
public record Lineage(long confirmed, long mark, boolean restored) {
  /** The lineage of a new disk, and of a disk or log entry that was stored without one. */
  public static final Lineage UNKNOWN = new Lineage(0, 0, false);

  /** Whether this disk's history includes the registration with this incarnation and mark. */
  public boolean includes(long incarnation, long itsMark) {
    return mark == 0 || incarnation <= confirmed || itsMark == mark;
  }

  /** Returns this lineage for a disk whose open replicas have been abandoned. */
  public Lineage asRestored() {
    return new Lineage(confirmed, mark, true);
  }
}
