package io.leasefs.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseTerms;
import org.junit.jupiter.api.Test;

class PauseDetectorTest {
  private static final long SECOND = 1_000_000_000L;

  private final LeaseTerms terms = LeaseTerms.ofTtl(10 * SECOND);
  private final PauseDetector pauses = new PauseDetector(terms, 0);
  private long now;

  @Test
  void separatePausesOfAMasterThatStaysSlowDoNotAddUp() {
    for (int round = 0; round < 100; round++) {
      runAfter(3 * SECOND);
      for (int task = 0; task < 20; task++) {
        runAfter(SECOND / 2);
      }
    }

    assertThat(pauses.excusedNanos(now)).isEqualTo(3 * SECOND + terms.evidenceNanos());
  }

  private void runAfter(long nanos) {
    now += nanos;
    pauses.running(now, 2 * SECOND);
  }
}
