package io.leasefs.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.ServerId;
import io.leasefs.console.Samples.Rates;
import io.leasefs.console.Samples.Reading;
import io.leasefs.console.Samples.Space;
import io.leasefs.proto.v1.GetStatisticsResponse;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SamplesTest {
  private static final Usage USAGE = new Usage(1, 0, 70, 0, 1);

  private final Samples samples = new Samples();

  @Test
  void aSharedDiskCountsOnceEvenIfItsServerMissesAReading() {
    add(0, reading("cs1", 1, 0, "a"), reading("cs2", 1, 0, "a"), reading("cs3", 1, 0, "b"));
    assertThat(latest().space()).isEqualTo(new Space(70, 210, false, 200, 2000, 0));
    add(2000, reading("cs1", 1, 0, "a"), silent("cs2"), silent("old"));
    assertThat(latest().space()).isEqualTo(new Space(70, 210, false, 200, 2000, 2));
  }

  @Test
  void aRestartedOrNewServerAddsNoSpike() {
    add(0, reading("cs1", 1, 1000, "a"), reading("cs2", 1, 10, "b"));
    assertThat(latest().rates()).isEmpty();
    add(
        2000,
        reading("cs1", 1, 1600, "a"),
        reading("cs2", 2, 9000, "b"),
        reading("cs3", 1, 9000, "c"));
    assertThat(latest().rates()).contains(new Rates(300, 600, 0));
  }

  @Test
  void anHourIsKeptAndMergedIntoFewPoints() {
    long now = 0;
    for (; now < 2 * Samples.KEPT_MILLIS; now += 2000) {
      add(now, reading("cs1", 1, now, "a"));
    }
    assertThat(samples.since(now, Samples.KEPT_MILLIS))
        .hasSize(Samples.MAX_POINTS)
        .allSatisfy(point -> assertThat(point.rates()).contains(new Rates(1000, 2000, 0)));
    assertThat(samples.since(now, now).getFirst().millis())
        .isGreaterThan(Samples.KEPT_MILLIS - 5000);
  }

  private void add(long millis, Reading... readings) {
    samples.add(millis, USAGE, 210, List.of(readings));
  }

  private Samples.Point latest() {
    return samples.latest().orElseThrow();
  }

  private static Reading reading(String server, long incarnation, long written, String disk) {
    return new Reading(
        new ServerId(server),
        incarnation,
        100,
        1000,
        Optional.of(
            GetStatisticsResponse.newBuilder()
                .setWrittenBytes(written)
                .setReadBytes(2 * written)
                .addFileSystems(disk)
                .build()));
  }

  private static Reading silent(String server) {
    return new Reading(new ServerId(server), 1, 100, 1000, Optional.empty());
  }
}
