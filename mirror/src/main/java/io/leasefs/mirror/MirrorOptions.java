package io.leasefs.mirror;

import io.leasefs.client.lock.LockClient;
import io.leasefs.common.api.MirrorApi;
import java.time.Duration;
import java.util.Optional;

/**
 * How a mirror runs. Only {@link Mirror#run} and {@link Mirror#runOnce} use the interval and the
 * maximum lag; the other procedures keep those that the clusters have logged.
 *
 * @param interval the time from the start of one round to the start of the next
 * @param maxLag the length of the site lease; zero for none, and empty to keep the logged one
 * @param bytesPerSecond the limit on file data; 0 for none
 * @param retryPause the first pause after a failure, and the time between reports to the masters
 * @param owner who listings show as the holder of the mirror's lock
 */
public record MirrorOptions(
    Duration interval,
    Optional<Duration> maxLag,
    long bytesPerSecond,
    Duration lockTtl,
    Duration retryPause,
    String owner) {
  public static final MirrorOptions DEFAULT =
      new MirrorOptions(
          Duration.ofMinutes(1),
          Optional.empty(),
          0,
          Duration.ofSeconds(10),
          Duration.ofSeconds(1),
          "mirror");

  public MirrorOptions withInterval(Duration value) {
    return new MirrorOptions(value, maxLag, bytesPerSecond, lockTtl, retryPause, owner);
  }

  public MirrorOptions withMaxLag(Duration value) {
    return new MirrorOptions(
        interval, Optional.of(value), bytesPerSecond, lockTtl, retryPause, owner);
  }

  public MirrorOptions withBytesPerSecond(long value) {
    return new MirrorOptions(interval, maxLag, value, lockTtl, retryPause, owner);
  }

  public MirrorOptions withLockTtl(Duration value) {
    return new MirrorOptions(interval, maxLag, bytesPerSecond, value, retryPause, owner);
  }

  public MirrorOptions withRetryPause(Duration value) {
    return new MirrorOptions(interval, maxLag, bytesPerSecond, lockTtl, value, owner);
  }

  public MirrorOptions withOwner(String value) {
    return new MirrorOptions(interval, maxLag, bytesPerSecond, lockTtl, retryPause, value);
  }

  /** The settings of a new mirror. */
  MirrorApi.Settings settings() {
    return new MirrorApi.Settings(interval.toNanos(), maxLag.orElse(Duration.ZERO).toNanos());
  }

  /** The settings that replace these. Rounds are frequent enough to renew a lease that is kept. */
  MirrorApi.Settings settingsAfter(MirrorApi.Settings logged) {
    long kept = logged.maxLagNanos();
    return maxLag.isPresent() || kept == 0
        ? settings()
        : new MirrorApi.Settings(Math.min(interval.toNanos(), kept / 3), kept);
  }

  LockClient.Settings lockSettings() {
    return new LockClient.Settings(owner, lockTtl.toNanos(), /* detached= */ false);
  }
}
