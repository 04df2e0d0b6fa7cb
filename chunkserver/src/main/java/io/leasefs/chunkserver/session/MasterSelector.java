package io.leasefs.chunkserver.session;

import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.Backoff;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the master to contact, how long to wait for it, and how long to pause between attempts.
 */
final class MasterSelector {
  static final long MAX_BACKOFF_NANOS = 1_000_000_000;
  private static final long MIN_BACKOFF_NANOS = 20_000_000;
  private static final int MAX_REDIRECTS = 3;

  /** Keeps the timeout below the lease TTL, so that other masters are tried in time. */
  private static final int MAX_TIMEOUT_DOUBLINGS = 2;

  /**
   * How many prompt answers must follow a slow one before the timeout shrinks again. Otherwise
   * round trips near the timeout would keep closing the stream, which the master interprets as a
   * crash.
   */
  private static final int PROMPT_ANSWERS_TO_RESET = 32;

  private final List<ServerAddress> masters;
  private int index;
  private @Nullable ServerAddress hint;
  private @Nullable ServerAddress silentMaster;
  private int failures;
  private int redirects;
  private int brokenStreams;
  private int timeoutDoublings;
  private int promptAnswersNeeded;

  MasterSelector(List<ServerAddress> masters) {
    this.masters = masters;
  }

  ServerAddress current() {
    return hint != null ? hint : masters.get(index);
  }

  /** Follows a leader hint. Returns false if there is none or the hints form a cycle. */
  boolean redirect(Optional<ServerAddress> leader) {
    redirects++;
    if (leader.isEmpty() || leader.get().equals(current()) || redirects > MAX_REDIRECTS) {
      return false;
    }
    hint = leader.get();
    return true;
  }

  /**
   * Moves to the next master. Returns the pause before trying it, which is 0 in the first round.
   */
  long failed(boolean registered, LeaseTerms terms) {
    redirects = 0;
    if (hint != null) {
      hint = null;
    } else {
      index = (index + 1) % masters.size();
    }
    failures++;
    int rounds = failures / masters.size();
    if (rounds == 0) {
      return 0;
    }
    if (registered && failures % masters.size() == 0) {
      doubleTimeout();
    }
    long max = registered ? terms.heartbeatNanos() : MAX_BACKOFF_NANOS;
    return new Backoff(MIN_BACKOFF_NANOS, max).pauseNanos(Math.min(rounds, 10));
  }

  /** The current master has not answered a heartbeat in time. Call it before {@link #failed}. */
  void timedOut() {
    if (silentMaster == null) {
      silentMaster = current();
    }
  }

  private void doubleTimeout() {
    timeoutDoublings = Math.min(MAX_TIMEOUT_DOUBLINGS, timeoutDoublings + 1);
    silentMaster = null;
  }

  void streamBroke() {
    brokenStreams += hint == null && !areAllDown() ? 1 : 0;
  }

  /** The current master has answered, perhaps as a follower. */
  void answered() {
    brokenStreams = 0;
  }

  /** Whether the stream to each master has broken since the last answer from any. */
  boolean areAllDown() {
    return brokenStreams == masters.size();
  }

  /** The current master has answered as the leader. */
  void foundLeader() {
    redirects = 0;
    failures = 0;
  }

  /** Records an answered heartbeat. {@code promptly} means within the RPC timeout. */
  void succeeded(boolean promptly) {
    foundLeader();
    // A follower sends the server back to a slow leader before a whole round has failed.
    boolean leaderWasOnlySlow = current().equals(silentMaster);
    silentMaster = null;
    if (leaderWasOnlySlow) {
      doubleTimeout();
    }
    if (leaderWasOnlySlow || !promptly) {
      promptAnswersNeeded = PROMPT_ANSWERS_TO_RESET;
    } else if (promptAnswersNeeded > 0) {
      promptAnswersNeeded--;
    } else {
      timeoutDoublings = 0;
    }
  }

  /**
   * How long to wait for an unresponsive master. A single master gets twice as long, because it
   * interprets a closed stream as a crash. The timeout also doubles after each round without an
   * answer, and when a master that timed out turns out to be the leader, so that slow masters can
   * eventually respond in time.
   */
  long timeoutNanos(LeaseTerms terms) {
    boolean single = hint == null && masters.size() == 1;
    return (single ? 2 * terms.rpcTimeoutNanos() : terms.rpcTimeoutNanos()) << timeoutDoublings;
  }
}
