package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ElectionTimerTest {
  private final ElectionTimer timer = new ElectionTimer(Duration.ofSeconds(3), new Random(1));

  @Test
  void silentLeaderGetsTheWholeTimeoutAfterEachHeartbeat() {
    assertThat(millisUntilDue(true)).isBetween(3300L, 3600L);
    timer.restart();
    assertThat(millisUntilDue(true)).isBetween(3300L, 3600L);
  }

  @Test
  void deadLeaderIsReplacedAfterAShortRandomDelay() {
    LongStream delays =
        LongStream.generate(() -> {
          timer.restart();
          return millisUntilDue(false);
        });
    assertThat(delays.limit(200)).containsOnly(300L, 350L, 400L, 450L, 500L, 550L, 600L);
  }

  @Test
  void supportedCandidateGetsTheWholeTimeoutUntilItLeads() {
    timer.yieldToOthers();
    assertThat(millisUntilDue(false)).isBetween(3300L, 3600L);
    timer.restart();
    assertThat(millisUntilDue(false)).isBetween(300L, 600L);
  }

  private long millisUntilDue(boolean leaderMayRun) {
    long millis = 0;
    for (; !timer.isDue(leaderMayRun); millis += ElectionTimer.TICK.toMillis()) {
      timer.tick();
    }
    return millis;
  }
}
