package io.leasefs.client.delegation;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.MemoryShare;
import org.junit.jupiter.api.Test;

class JournalLimitTest {
  private static final long SECOND = 1_000_000_000L;

  private final JournalLimit limit = new JournalLimit(MemoryShare.FULL);

  private long settleAt(long bytesPerSecond) {
    for (int batch = 0; batch < 20; batch++) {
      long content = limit.bytes() / 2;
      limit.batchApplied(content, content * SECOND / bytesPerSecond);
    }
    return limit.bytes();
  }

  @Test
  void followsTheRateInBothDirectionsWithinItsBounds() {
    assertThat(settleAt(100_000_000)).isEqualTo(JournalLimit.MAX_BYTES);
    assertThat(settleAt(200_000)).isEqualTo(400_000);
    assertThat(settleAt(1_000)).isEqualTo(JournalLimit.MIN_BYTES);
    assertThat(settleAt(2_000_000)).isEqualTo(4_000_000);
  }

  @Test
  void smallBatchesSayLittleAboutTheRate() {
    long before = limit.bytes();

    limit.batchApplied(100, SECOND / 100);
    limit.batchApplied(0, 5 * SECOND);
    limit.batchApplied(1_000, 0);

    assertThat(limit.bytes()).isEqualTo(before + 1_000);
  }

  @Test
  void limitStaysWithinTheShareOfMemory() {
    assertThat(new JournalLimit(full -> full / 32).bytes()).isEqualTo(JournalLimit.MAX_BYTES / 32);
    assertThat(new JournalLimit(full -> 1).bytes()).isEqualTo(JournalLimit.MIN_BYTES);
  }
}
