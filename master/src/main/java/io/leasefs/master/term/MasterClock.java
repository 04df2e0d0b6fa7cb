package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.cluster.ClockVote;
import java.util.ArrayDeque;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A master's clock, which remembers when it was behind. Whatever a clock dates while it is behind
 * looks too old afterwards, and would expire early.
 *
 * <p>Offsets are those of {@link ClockVote}. Any thread may read the time; the rest is for the
 * control loop. It outlasts terms.
 */
public final class MasterClock implements Clock {
  private static final Logger logger = LoggerFactory.getLogger(MasterClock.class);
  private static final int MAX_REMEMBERED = 16;

  private record FormerClock(long offsetMillis, long untilNanos) {}

  private final ArrayDeque<FormerClock> former = new ArrayDeque<>();
  private final Clock host;
  private volatile Optional<Long> correctedOffset = Optional.empty();
  private Optional<Long> lastOffset = Optional.empty();

  /** The offset at the last comparison of the clocks, or at the start. */
  private volatile long trustedOffset;

  public MasterClock(Clock host) {
    this.host = host;
    this.trustedOffset = hostOffset(host.nanos());
  }

  @Override
  public long nanos() {
    return host.nanos();
  }

  @Override
  public long holderNanos() {
    return host.holderNanos();
  }

  /**
   * The host's time, or that of most servers if the host is behind them. A jump backwards counts
   * only once the clocks have been compared again. If this master failed before that, no other
   * would know that it had dated anything too early.
   */
  @Override
  public long wallMillis() {
    Optional<Long> offset = correctedOffset;
    long monotonic = nanos() / 1_000_000;
    if (offset.isPresent()) {
      return monotonic + offset.get();
    }
    long actual = host.wallMillis();
    long expected = monotonic + trustedOffset;
    return expected - actual > ClockVote.TOLERANCE_MILLIS ? expected : actual;
  }

  long hostOffset(long now) {
    return host.wallMillis() - now / 1_000_000;
  }

  /** Follows the majority if that is ahead of the host, and notices a jump forwards. */
  void update(long hostOffset, Optional<Long> majorityOffset, long now) {
    correctedOffset = majorityOffset.filter(majority -> majority > hostOffset);
    long offset = correctedOffset.orElse(hostOffset);
    long before = lastOffset.orElse(offset);
    if (offset - before > ClockVote.TOLERANCE_MILLIS) {
      logger.warn(
          "the wall clock has jumped forwards, which expiry ignores millis={}", offset - before);
      remember(before, now);
    }
    lastOffset = Optional.of(offset);
    trustedOffset = offset;
  }

  /** Records that things may have been dated by this clock until now. */
  void remember(long offsetMillis, long now) {
    long lowest =
        former.size() < MAX_REMEMBERED
            ? offsetMillis
            : Math.min(offsetMillis, former.removeLast().offsetMillis);
    former.removeIf(old -> old.offsetMillis >= lowest);
    former.addLast(new FormerClock(lowest, now));
  }

  /**
   * The lowest offset that was remembered within this period; the largest long if there is none.
   */
  long lowestOffsetWithin(long periodMillis, long now) {
    return former.stream()
        .filter(old -> (now - old.untilNanos) / 1_000_000 <= periodMillis)
        .mapToLong(FormerClock::offsetMillis)
        .min()
        .orElse(Long.MAX_VALUE);
  }
}
