package io.leasefs.common.model;

/**
 * By what a disk shows that it is the one with which its server registered last, and no older image
 * of it (protocol, section 1).
 *
 * <p>The incarnation alone does not: each start raises it, so an old image that is started often
 * enough overtakes the log. What no start raises is the newest incarnation that the masters have
 * confirmed. The log may be ahead of that with good reason, where an answer was lost; so all
 * incarnations since carry one random mark, which is on the disk before the first of them registers
 * and which an image from before cannot know.
 *
 * @param confirmed the newest incarnation of which the disk knows that it was registered
 * @param mark of all incarnations above that one; 0 from programs that had none
 * @param restored the disk is known to be an old image, and its open copies are given up
 */
public record Lineage(long confirmed, long mark, boolean restored) {
  /** Of a server or a log entry of an older program: only the incarnation tells anything. */
  public static final Lineage UNKNOWN = new Lineage(0, 0, false);

  /** Whether this disk has been through the registration of that incarnation, with that mark. */
  public boolean includes(long incarnation, long itsMark) {
    return mark == 0 || incarnation <= confirmed || itsMark == mark;
  }

  /** The same, of a disk whose open copies are given up. */
  public Lineage asRestored() {
    return new Lineage(confirmed, mark, true);
  }
}
