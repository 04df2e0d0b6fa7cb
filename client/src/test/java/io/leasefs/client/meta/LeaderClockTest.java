package io.leasefs.client.meta;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.fake.VirtualTime;
import io.leasefs.common.api.Delegating.LeaderTime;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaderClockTest {
  /** The request takes 1 ms to the leader and waits there for 2 s, and the reply takes 3 ms. */
  @ParameterizedTest
  @CsvSource({"0,0", "2,0", "30000,29997", "-30000,-29999"})
  void isCorrectedOnlyAsFarAsTheRepliesProve(long leaderAheadMillis, long correctionMillis) {
    VirtualTime own = new VirtualTime();
    LeaderClock clock = new LeaderClock(own);
    long now = own.wallMillis();
    long answered = now + leaderAheadMillis - 3;
    clock.compare(new SendTime(0, now - 2_004), new LeaderTime(answered - 2_000, answered));
    assertThat(clock.wallMillis()).isEqualTo(now + correctionMillis);

    long slow = answered - 40_000;
    clock.compare(new SendTime(0, now - 80_000), new LeaderTime(slow, slow));
    clock.compare(new SendTime(0, now), LeaderTime.UNKNOWN);
    assertThat(clock.wallMillis()).isEqualTo(now + correctionMillis);
  }
}
