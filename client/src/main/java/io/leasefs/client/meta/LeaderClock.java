package io.leasefs.client.meta;

import io.leasefs.common.api.Delegating.LeaderTime;
import io.leasefs.common.edge.Clock;

/**
 * The time of day with which a client dates its changes. The holder of a delegation corrects its
 * own clock to the leader's, because a restore compares the times of both. Thread-safe.
 */
public final class LeaderClock {
  private final Clock own;
  private volatile long correctionMillis;

  LeaderClock(Clock own) {
    this.own = own;
  }

  public long wallMillis() {
    return own.wallMillis() + correctionMillis;
  }

  /**
   * Moves the time no further than a reply requires: the request cannot have arrived before it was
   * sent, nor can the reply. A slow network therefore never changes a clock that is right.
   */
  public synchronized void compare(SendTime sent, LeaderTime leader) {
    if (!leader.equals(LeaderTime.UNKNOWN)) {
      long most = leader.askedMillis() - sent.wallMillis();
      long least = leader.answeredMillis() - own.wallMillis();
      correctionMillis = Math.max(least, Math.min(correctionMillis, most));
    }
  }
}
