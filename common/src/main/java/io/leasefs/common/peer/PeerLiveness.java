package io.leasefs.common.peer;

import io.leasefs.common.api.ProbeAnswer;
import org.jspecify.annotations.Nullable;

/**
 * Decides when to probe a chunkserver and when it has failed (protocol, section 18).
 *
 * <p>Time is counted in the ticks of this process. A pause of this process therefore never counts
 * against the peer. Single-threaded, with no clock and no I/O.
 */
final class PeerLiveness {
  static final int TICKS_PER_SECOND = 10;

  /** Silence begins within the tick before the first one that counts, so this is at most 1 s. */
  private static final int SILENT_TICKS = TICKS_PER_SECOND - 1;

  /** A first connection needs handshakes, and TCP repeats a lost SYN only after a second. */
  private static final int FIRST_CONTACT_TICKS = 2 * TICKS_PER_SECOND;

  private static final int MAX_ROUND_TRIP_TICKS = 4 * TICKS_PER_SECOND;
  private static final int MAX_ALLOWANCE_TICKS = 8 * TICKS_PER_SECOND;
  private static final int DECAY_TICKS = 5;
  private static final int PROBE_TICKS = 2;

  /** For a peer that cannot say whether a request's disk works. */
  private static final int UNEXPLAINED_TICKS = 30 * TICKS_PER_SECOND;

  static final int MAX_WAIT_TICKS = 600 * TICKS_PER_SECOND;

  private final int roundTrips;
  private long now;
  private long silentFrom = 1;
  private long probedAt = -TICKS_PER_SECOND;
  private long failedAt = -MAX_ROUND_TRIP_TICKS;
  private boolean contacted;
  private ProbeAnswer answer = ProbeAnswer.WORKING;

  /** The longest recent round trip of a probe. It shrinks by one every {@link #DECAY_TICKS}. */
  private long roundTrip;

  /** The peer may be silent for this many round trips on top of the fixed limit. */
  PeerLiveness(int roundTrips) {
    this.roundTrips = roundTrips;
  }

  long now() {
    return now;
  }

  private void restartSilence() {
    silentFrom = now + 1;
    answer = ProbeAnswer.WORKING;
  }

  /** Something has arrived since the last tick. */
  void heard() {
    contacted = true;
    silentFrom = now + 1;
  }

  void probeAnswered(long sentAt, ProbeAnswer received) {
    heard();
    answer = received;
    // An answer after a failure may measure an outage, but it also shows that the limit was too
    // low.
    long limit = sentAt > failedAt ? MAX_ROUND_TRIP_TICKS : MAX_ROUND_TRIP_TICKS / 2;
    roundTrip = Math.max(roundTrip, Math.min(limit, now - sentAt));
  }

  /** Advances time while nothing waits. Returns false once further ticks would change nothing. */
  boolean idleTick() {
    advance();
    restartSilence();
    return roundTrip > 0 || now - failedAt < MAX_ROUND_TRIP_TICKS;
  }

  private void advance() {
    now++;
    if (roundTrip > 0 && now % DECAY_TICKS == 0) {
      roundTrip--;
    }
  }

  /** Advances time, and returns whether the peer has failed by being silent. */
  boolean tick() {
    advance();
    boolean failed =
        now - silentFrom
            >= (contacted ? SILENT_TICKS : FIRST_CONTACT_TICKS)
                + Math.min(MAX_ALLOWANCE_TICKS, roundTrips * roundTrip);
    if (failed) {
      failedAt = now;
      restartSilence();
    }
    return failed;
  }

  /**
   * Returns whether to send a probe now: if the peer is silent, or if its disk may be the reason
   * for a wait.
   *
   * @param oldestProgress the tick of the last progress of the request that has waited the longest
   */
  boolean takeProbe(long oldestProgress) {
    boolean due =
        (now > silentFrom && now - probedAt >= PROBE_TICKS)
            || now - Math.max(oldestProgress, probedAt) >= TICKS_PER_SECOND / 2;
    if (due) {
      probedAt = now;
    }
    return due;
  }

  /**
   * Returns why a request has failed although its peer is alive, or null if it may go on waiting.
   */
  @Nullable String stall(long progressAt) {
    int limit =
        switch (answer) {
          case WORKING -> MAX_WAIT_TICKS;
          case DISK_STALLED -> TICKS_PER_SECOND;
          case UNKNOWN -> UNEXPLAINED_TICKS;
        };
    if (now - progressAt <= limit) {
      return null;
    }
    return answer == ProbeAnswer.DISK_STALLED
        ? "has a stalled disk"
        : "made no progress for " + limit / TICKS_PER_SECOND + " s";
  }
}
