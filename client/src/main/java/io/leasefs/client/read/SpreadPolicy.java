package io.leasefs.client.read;

/**
 * Decides from how many servers one sequential reader reads (protocol, section 7). A short trial of
 * all replicas shows what rate is possible, and the reader then uses the narrowest scope that comes
 * close to it. Single-threaded, with no clock and no I/O.
 *
 * <p>A trial uses three servers. It is repeated after a number of bytes that grows from 32 MiB to 2
 * GiB. Over a distant link, the first trial waits 4 s, so that TCP has reached its full rate.
 */
final class SpreadPolicy {
  enum Scope {
    /** One replica at a time. */
    ONE,
    /** The nearest replicas of each chunk in the window. */
    NEAREST,
    /** Replicas in other racks too. */
    ALL
  }

  private static final long SAMPLE_NANOS = 150_000_000L;
  private static final long SAMPLE_BYTES = 1 << 20;

  /** A wider scope must be this much faster. */
  private static final double GAIN = 1.2;

  /** Such a gain is no accident, so the next comparison can wait. */
  private static final double CLEAR_GAIN = 2;

  /** Bytes per nanosecond of waiting above which the processor is the limit. */
  private static final double FAST_RATE = 0.4;

  private static final int MIN_HOLD_SAMPLES = 6;
  private static final int MAX_HOLD_SAMPLES = 48;
  private static final long FIRST_TRIAL_INTERVAL_BYTES = 32L << 20;
  private static final long MAX_TRIAL_INTERVAL_BYTES = 2L << 30;
  private static final int TRIAL_SERVERS = 3;
  private static final int MAX_SERVERS = 4;

  /** Over a longer distance, TCP needs many samples to reach the rate of one server. */
  private static final long FAR_NANOS = 8_000_000L;

  private static final long FAR_WARM_UP_NANOS = 4_000_000_000L;

  private Scope scope = Scope.ONE;
  private long readingNanos;
  private boolean trial;

  /** Whether parts of a wider scope distort this sample. */
  private boolean narrowed;

  private long sampleBytes;
  private long sampleNanos;
  private long sampleWaitNanos;
  private double singleRate;
  private double nearestRate;
  private double possibleRate;
  private int samplesLeft;
  private int holdSamples = MIN_HOLD_SAMPLES;
  private long bytesUntilTrial;
  private long trialIntervalBytes = FIRST_TRIAL_INTERVAL_BYTES;

  Scope scope() {
    return scope;
  }

  /** The last rate of one server in bytes per nanosecond, or 0. */
  double singleRate() {
    return singleRate;
  }

  /** Whether the rate of one server is known well enough for a comparison. */
  boolean isSettled(long roundTripNanos) {
    return roundTripNanos < FAR_NANOS || readingNanos >= FAR_WARM_UP_NANOS;
  }

  /** How many servers may have requests at once. */
  int maxServers() {
    return trial ? TRIAL_SERVERS : MAX_SERVERS;
  }

  /**
   * Records that bytes have arrived.
   *
   * @param waitNanos for how much of {@code nanos} a request was outstanding
   * @param mayWiden whether the reader could use more servers now
   */
  void arrived(long bytes, long nanos, long waitNanos, boolean mayWiden) {
    readingNanos += nanos;
    sampleBytes += bytes;
    sampleNanos += nanos;
    sampleWaitNanos += waitNanos;
    if (sampleBytes < SAMPLE_BYTES || sampleNanos < SAMPLE_NANOS) {
      return;
    }
    double rate = (double) sampleBytes / sampleNanos;
    boolean waits = sampleBytes < FAST_RATE * sampleWaitNanos && 4 * sampleWaitNanos > sampleNanos;
    bytesUntilTrial -= sampleBytes;
    switchTo(
        switch (scope) {
          case ONE -> afterOne(rate, mayWiden && waits);
          case NEAREST -> afterNearest(rate);
          case ALL -> afterAll(rate);
        });
  }

  /** Returns to one server, as after a seek. */
  void restart() {
    if (scope != Scope.ONE && !trial) {
      bytesUntilTrial = 0;
    }
    trial = false;
    switchTo(Scope.ONE);
  }

  private void switchTo(Scope next) {
    narrowed = scope != Scope.ONE;
    scope = next;
    sampleBytes = 0;
    sampleNanos = 0;
    sampleWaitNanos = 0;
  }

  private Scope afterOne(double rate, boolean mayWiden) {

    singleRate = rate;
    nearestRate = 0;
    raisePossibleRate(rate);
    if (mayWiden && bytesUntilTrial <= 0) {
      bytesUntilTrial = trialIntervalBytes;
      trialIntervalBytes = Math.min(MAX_TRIAL_INTERVAL_BYTES, 4 * trialIntervalBytes);
      return beginTrial();
    }
    return !narrowed && mayWiden && rate * GAIN < possibleRate ? holdNearest() : Scope.ONE;
  }

  private Scope afterNearest(double rate) {
    nearestRate = rate;
    raisePossibleRate(rate);
    if (rate * GAIN < possibleRate) {
      return beginTrial();
    }
    return --samplesLeft > 0 ? Scope.NEAREST : Scope.ONE;
  }

  private Scope afterAll(double rate) {
    if (!trial) {
      possibleRate += (rate - possibleRate) / 4;
      return --samplesLeft > 0 ? Scope.ALL : holdNearest();
    }
    trial = false;
    possibleRate = Math.max(rate, singleRate);
    if (rate < GAIN * singleRate) {
      return Scope.ONE;
    }
    if (rate < (nearestRate > 0 ? GAIN * nearestRate : CLEAR_GAIN * singleRate)) {
      holdSamples = MIN_HOLD_SAMPLES;
      return holdNearest();
    }
    samplesLeft = holdSamples;
    holdSamples = Math.min(MAX_HOLD_SAMPLES, 2 * holdSamples);
    return Scope.ALL;
  }

  /** A trial may have met a busy moment. */
  private void raisePossibleRate(double rate) {
    possibleRate += Math.max(0, rate - possibleRate) / 4;
  }

  private Scope beginTrial() {
    trial = true;
    return Scope.ALL;
  }

  private Scope holdNearest() {
    samplesLeft = MAX_HOLD_SAMPLES;
    return Scope.NEAREST;
  }
}
