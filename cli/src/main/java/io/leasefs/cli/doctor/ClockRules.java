package io.leasefs.cli.doctor;

import com.google.common.math.Quantiles;
import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.proto.v1.ReadClockResponse;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Judges the clocks of the servers and of this client against their median.
 *
 * <p>A server reads its clock at an unknown moment between a request and its answer, so each result
 * is an interval. Delays widen it, and a clock is reported as wrong only if all of it is outside
 * the limit.
 */
final class ClockRules {
  private static final double MAX_DRIFT = LeaseTerms.DEFAULT_DRIFT_PPM / 1e6;
  private static final long MAX_OFFSET_MILLIS = 2_000;
  private static final long RESOLUTION_NANOS = 1_000_000;

  private ClockRules() {}

  /** A server's reading, and this client's times around it. */
  record Sample(
      long sentNanos, long sentWallMillis, ReadClockResponse reading, long receivedNanos) {
    long roundTripNanos() {
      return receivedNanos - sentNanos;
    }
  }

  /** Two samples of one server, some seconds apart. */
  record Measurement(Sample first, Sample last) {}

  private record Bounds(double low, double high) {}

  static List<Finding> judge(Map<String, Measurement> servers) {
    List<Finding> findings = new ArrayList<>();
    Map<String, Bounds> rates = new TreeMap<>(Map.of(Finding.CLIENT, new Bounds(1, 1)));
    Map<String, Bounds> offsets = new TreeMap<>(Map.of(Finding.CLIENT, new Bounds(0, 0)));
    servers.forEach((name, clock) -> {
      offsets.put(name, offsetMillis(clock.last));
      if (clock.first.reading.getProcess() == clock.last.reading.getProcess()) {
        rates.put(name, rate(clock.first, clock.last));
      } else {
        findings.add(
            Check.CLOCKS.notChecked(
                name, "restarted while its clock was measured", "run the command again"));
      }
    });
    Bounds medianRate = median(rates.values());
    rates.forEach((name, rate) -> judgeRate(name, rate, medianRate).ifPresent(findings::add));
    Bounds medianOffset = median(offsets.values());
    offsets.forEach(
        (name, offset) -> judgeOffset(name, offset, medianOffset).ifPresent(findings::add));
    return findings;
  }

  private static Bounds rate(Sample first, Sample last) {
    double elapsed = (double) (last.reading.getNanos() - first.reading.getNanos());
    return new Bounds(
        (elapsed - RESOLUTION_NANOS) / (last.receivedNanos - first.sentNanos),
        (elapsed + RESOLUTION_NANOS) / (last.sentNanos - first.receivedNanos));
  }

  private static Bounds offsetMillis(Sample sample) {
    double most = (double) (sample.reading.getWallMillis() - sample.sentWallMillis);
    return new Bounds(most - sample.roundTripNanos() / 1e6 - 1, most + 1);
  }

  /** The median of the true values lies between the medians of their bounds. */
  private static Bounds median(Collection<Bounds> all) {
    return new Bounds(
        Quantiles.median().compute(all.stream().map(Bounds::low).toList()),
        Quantiles.median().compute(all.stream().map(Bounds::high).toList()));
  }

  private static Optional<Finding> judgeRate(String name, Bounds rate, Bounds median) {
    double low = rate.low / median.high - 1;
    double high = rate.high / median.low - 1;
    if (low >= -MAX_DRIFT && high <= MAX_DRIFT) {
      return Optional.empty();
    }
    String message =
        String.format(
            Locale.ROOT,
            "the clock's rate is %+.1f%% to %+.1f%% off the median; leases assume at most %.0f%%",
            100 * low,
            100 * high,
            100 * MAX_DRIFT);
    return Optional.of(
        low > MAX_DRIFT || high < -MAX_DRIFT
            ? Check.CLOCKS.error(
                name,
                message,
                "check the clock source, and limit slewing, as with chrony's 'maxslewrate 1000'")
            : Check.CLOCKS.notChecked(
                name,
                "answers were too slow to confirm the clock's rate",
                "measure more precisely with a longer --clock-interval"));
  }

  private static Optional<Finding> judgeOffset(String name, Bounds offset, Bounds median) {
    double ahead = offset.low - median.high;
    double behind = median.low - offset.high;
    double least = Math.max(ahead, behind);
    if (least <= MAX_OFFSET_MILLIS) {
      return Optional.empty();
    }
    return Optional.of(
        Check.CLOCKS.warning(
            name,
            "the wall clock is at least "
                + (long) (least / 1000)
                + " s "
                + (ahead > 0 ? "ahead of" : "behind")
                + " the median",
            "run NTP: file times, schedules and certificates depend on the wall clock"));
  }
}
