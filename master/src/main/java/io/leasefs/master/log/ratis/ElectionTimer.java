package io.leasefs.master.log.ratis;

import java.time.Duration;
import java.util.random.RandomGenerator;

/**
 * Decides when a follower starts an election. A leader that is silent may only be slow, so it gets
 * the whole election timeout. A leader that has also closed its connection is dead, and is replaced
 * after a fraction of a second. A candidate that this master supports gets the whole timeout too,
 * because each vote must be synced to a disk that may be slow.
 *
 * <p>The timer counts ticks instead of time, so a pause of this process is not taken for silence of
 * the leader. An election that starts too early does not depose a working leader, because the other
 * followers refuse its pre-vote. Thread-safe.
 *
 * <p>A leader sends a heartbeat at least every 200 ms. A follower starts an election after 300 to
 * 600 ms of silence if it knows no leader, if the leader has stepped down, or if its connection to
 * the leader was closed or refused. Otherwise it waits for the election timeout in addition, as it
 * does after it has supported a candidate or has been the leader itself.
 */
final class ElectionTimer {
  static final Duration TICK = Duration.ofMillis(50);

  /** Longer than the time between heartbeats, so that the other followers have missed one too. */
  private static final int MIN_TICKS = 6;

  private final int timeoutTicks;
  private final RandomGenerator random;
  private long silentTicks;
  private boolean yieldsToOthers;

  /** Random, so that two followers seldom start at once. */
  private int delayTicks;

  ElectionTimer(Duration timeout, RandomGenerator random) {
    this.timeoutTicks = Math.toIntExact(timeout.dividedBy(TICK));
    this.random = random;
    restart();
  }

  /** Call this when the leader has sent something, or when this master starts an election. */
  synchronized void restart() {
    silentTicks = 0;
    yieldsToOthers = false;
    delayTicks = random.nextInt(MIN_TICKS, 2 * MIN_TICKS + 1);
  }

  /** Gives the other masters a whole timeout to elect one of them. */
  synchronized void yieldToOthers() {
    restart();
    yieldsToOthers = true;
  }

  synchronized void tick() {
    silentTicks++;
  }

  /**
   * Returns whether to start an election.
   *
   * @param leaderMayRun false if no leader is known, or if it has stepped down or closed its
   *     connection
   */
  synchronized boolean isDue(boolean leaderMayRun) {
    return silentTicks >= delayTicks + (leaderMayRun || yieldsToOthers ? timeoutTicks : 0);
  }
}
