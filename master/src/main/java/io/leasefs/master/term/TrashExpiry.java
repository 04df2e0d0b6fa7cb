package io.leasefs.master.term;

import java.util.OptionalLong;

/**
 * How long the trash keeps its entries. A lower setting takes effect only when the entries from
 * before it have had their time, so that a restart with a mistaken setting deletes nothing.
 *
 * @param millis the present setting
 * @param formerMillis a higher setting that it has replaced, or 0
 * @param untilMillis the Unix time until which the former setting applies
 */
public record TrashExpiry(long millis, long formerMillis, long untilMillis) {
  public static TrashExpiry of(long millis) {
    return new TrashExpiry(millis, 0, 0);
  }

  /** The expiry that applies at this Unix time. */
  public long at(long wallMillis) {
    return wallMillis < untilMillis ? Math.max(millis, formerMillis) : millis;
  }

  /**
   * The same for a trash whose oldest entry has this date. The former setting lasts as long as its
   * entries, because the time of day may have passed while the cluster was off.
   */
  public long at(long wallMillis, OptionalLong oldestMillis) {
    return at(Math.min(wallMillis, oldestMillis.orElse(wallMillis) + formerMillis));
  }

  /** The state after a start with this setting. */
  public TrashExpiry with(long setting, long wallMillis) {
    if (setting == millis) {
      return this;
    }
    if (setting >= at(wallMillis)) {
      return of(setting);
    }
    long until = setting < millis ? Math.max(untilMillis, wallMillis + millis) : untilMillis;
    return new TrashExpiry(setting, at(wallMillis), until);
  }
}
