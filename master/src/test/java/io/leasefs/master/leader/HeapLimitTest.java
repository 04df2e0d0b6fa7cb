package io.leasefs.master.leader;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class HeapLimitTest {
  private double live = 0.75;
  private long objects = 1_000;
  private final HeapLimit limit = new HeapLimit(() -> live, () -> objects, 1L << 30);

  @Test
  void expendableEntriesGiveWayBeforeNewFilesAreRefused() {
    live = 0.3;
    assertThat(limit.maxExpendable(0)).isEqualTo(262_144);
    live = 0.625;
    assertThat(limit.maxExpendable(1_000)).isEqualTo(27_214);
    live = 0.75;
    assertThat(limit.maxExpendable(27_214)).isZero();
    assertThat(limit.isNearlyFull()).isFalse();
  }

  @Test
  void oneHighMeasurementEvictsOnlyTheExcess() {
    live = 0.75;
    long allowed = limit.maxExpendable(250_000);

    assertThat(allowed).isEqualTo(145_142);
    assertThat(limit.maxExpendable(allowed)).as("before the next collection").isEqualTo(allowed);
  }

  @Test
  void deletingMakesRoomBeforeTheHeapShrinks() {
    assertThat(limit.isNearlyFull()).isFalse();
    live = 0.85;
    assertThat(limit.isNearlyFull()).isTrue();
    objects = 900;
    assertThat(limit.isNearlyFull()).isFalse();
    objects = 1_000;
    assertThat(limit.isNearlyFull()).isTrue();
    live = 0.5;
    assertThat(limit.isNearlyFull()).isFalse();
  }
}
