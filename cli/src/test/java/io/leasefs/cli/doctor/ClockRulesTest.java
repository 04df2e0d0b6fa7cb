package io.leasefs.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasefs.cli.doctor.ClockRules.Measurement;
import io.leasefs.cli.doctor.ClockRules.Sample;
import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.proto.v1.ReadClockResponse;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;

class ClockRulesTest {
  private static final long MILLI = 1_000_000;

  @Test
  void noDelayMakesAGoodClockWrong() {
    Random random = new Random(1);
    for (int i = 0; i < 2000; i++) {
      int most = 1 << random.nextInt(14);
      LongSupplier delay = () -> random.nextInt(most) * MILLI;
      assertThat(judge(clock(1, 0, delay), clock(1.009, 0, delay), clock(0.991, 1900, delay)))
          .allMatch(finding -> finding.level() == Level.NOT_CHECKED);
    }
  }

  @Test
  void onlyClocksBeyondTheAssumedDriftAreErrors() {
    assertThat(judge(clock(1, 0), clock(1.005, 0), clock(0.995, 0))).isEmpty();
    assertThat(judge(clock(1, 0), clock(1.015, 0), clock(0.985, 0)))
        .extracting(Finding::server, Finding::level)
        .containsExactly(tuple("b", Level.ERROR), tuple("c", Level.ERROR));
  }

  @Test
  void impreciseMeasurementDoesNotPass() {
    assertThat(judge(clock(1, 0), clock(1, 0), clock(1.015, 0, () -> 200 * MILLI)))
        .extracting(Finding::server, Finding::level)
        .containsExactly(tuple("c", Level.NOT_CHECKED));
  }

  @Test
  void clientIsReportedIfTheServersAgree() {
    Measurement server = clock(1.05, 60_500);
    List<Finding> findings = judge(server, server, server);
    assertThat(findings)
        .extracting(Finding::server)
        .containsExactly(Finding.CLIENT, Finding.CLIENT);
    assertThat(findings.getLast().message()).contains("60 s behind");
  }

  @Test
  void restartIsNotAWrongClock() {
    Measurement good = clock(1, 0);
    Sample restarted = new Sample(3000 * MILLI, 3000, reading(2, 0, 3000), 3001 * MILLI);
    assertThat(judge(good, good, new Measurement(good.first(), restarted)))
        .extracting(Finding::level)
        .containsExactly(Level.NOT_CHECKED);
  }

  private static List<Finding> judge(Measurement a, Measurement b, Measurement c) {
    return ClockRules.judge(Map.of("a", a, "b", b, "c", c));
  }

  private static Measurement clock(double rate, long offsetMillis) {
    return clock(rate, offsetMillis, () -> MILLI);
  }

  private static Measurement clock(double rate, long offsetMillis, LongSupplier delay) {
    Sample first = sample(0, rate, offsetMillis, delay);
    return new Measurement(
        first, sample(first.receivedNanos() + 3000 * MILLI, rate, offsetMillis, delay));
  }

  private static ReadClockResponse reading(long process, long nanos, long wallMillis) {
    return ReadClockResponse.newBuilder()
        .setProcess(process)
        .setNanos(nanos)
        .setWallMillis(wallMillis)
        .build();
  }

  private static Sample sample(long sent, double rate, long offsetMillis, LongSupplier delay) {
    long read = sent + delay.getAsLong();
    return new Sample(
        sent,
        sent / MILLI,
        reading(1, (long) (read * rate), read / MILLI + offsetMillis),
        read + delay.getAsLong());
  }
}
