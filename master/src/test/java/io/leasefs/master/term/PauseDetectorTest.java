package io.leasefs.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.lease.LeaseTerms;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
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

  /** The master pauses for 1.5 to 15 s again and again, and runs for less than a grace period. */
  @Test
  void aPauseCountsUntilTheMasterHasRunForAGracePeriodAndNotMuchLonger() {
    Random random = new Random(1);
    NavigableMap<Long, Long> pausedAfterRunning = new TreeMap<>();
    long ran = 0;
    for (int round = 0; round < 1000; round++) {
      long pause = random.nextLong(3 * SECOND / 2, 15 * SECOND);
      now += pause;
      pauses.running(now, 0);
      pausedAfterRunning.put(ran, pause);
      for (int task = random.nextInt(1, 20); task > 0; task--) {
        long grace = terms.evidenceNanos();
        assertThat(pauses.excusedNanos(now) - grace)
            .isBetween(
                sum(pausedAfterRunning.tailMap(ran - grace)),
                sum(pausedAfterRunning.tailMap(ran - 4 * grace)));
        now += SECOND / 10;
        ran += SECOND / 10;
        pauses.running(now, 0);
      }
    }
  }

  private static long sum(Map<Long, Long> pauses) {
    return pauses.values().stream().mapToLong(Long::longValue).sum();
  }

  private void runAfter(long nanos) {
    now += nanos;
    pauses.running(now, 2 * SECOND);
  }
}
