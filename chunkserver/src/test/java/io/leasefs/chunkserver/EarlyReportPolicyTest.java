package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EarlyReportPolicyTest {
  private static final long MILLI = 1_000_000;

  private final EarlyReportPolicy policy = new EarlyReportPolicy();
  private long now;

  @Test
  void steadyStreamIsReportedEarlyOnlyAtItsStart() {
    assertThat(early(5_000, 2 * MILLI)).isEqualTo(EarlyReportPolicy.BATCHES);
    now += EarlyReportPolicy.PAUSE_NANOS;
    assertThat(early(5_000, 2 * MILLI)).isEqualTo(EarlyReportPolicy.BATCHES);
  }

  @Test
  void occasionalBatchesAreAllReportedEarly() {
    assertThat(early(100, EarlyReportPolicy.PAUSE_NANOS)).isEqualTo(100);
  }

  private int early(int batches, long gapNanos) {
    int count = 0;
    for (int i = 0; i < batches; i++) {
      now += gapNanos;
      count += policy.reportsEarly(now) ? 1 : 0;
    }
    return count;
  }
}
