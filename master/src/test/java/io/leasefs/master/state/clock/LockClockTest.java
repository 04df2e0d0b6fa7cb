package io.leasefs.master.state.clock;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class LockClockTest {
  private static final long END = 20_000;

  @Test
  void fewMarksGiveEveryAgeToOnePercentAndNeverTooHigh() {
    LockClock clock = new LockClock();
    for (long second = 1; second <= END; second++) {
      clock.advance(1_000 * second, second);
      clock.mark(second);
    }

    assertThat(clock.lastOrdinalAt(999)).isEqualTo(-1);
    for (long second = 1; second <= END; second++) {
      assertThat(clock.lastOrdinalAt(1_000 * second))
          .isBetween(second - (END - second) / 100, second);
    }
    assertThat(LongStream.rangeClosed(1, END).map(s -> clock.lastOrdinalAt(1_000 * s)).distinct())
        .hasSizeLessThan(1_200);
  }
}
