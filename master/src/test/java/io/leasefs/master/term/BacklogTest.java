package io.leasefs.master.term;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BacklogTest {
  private final ManualClock clock = new ManualClock();
  private final ArrayDeque<Runnable> later = new ArrayDeque<>();
  private final Backlog<Integer> backlog = new Backlog<>(clock, later::add, _ -> check());
  private long checkMillis = 1;
  private int checks;

  @Test
  void pollingTakesAFifthOfTheTimeOfASlowMachine() {
    pollUntilMillis(1_000, 20_000);

    assertThat(checks).isEqualTo(4_000);
  }

  @Test
  void pauseDuringARoundDoesNotDelayTheNextRound() {
    checkMillis = 10_000;
    backlog.poll(items(2));
    checkMillis = 1;

    pollUntilMillis(2, 10_020);

    assertThat(checks).isGreaterThan(2);
  }

  private void check() {
    clock.passMillis(checkMillis);
    checks++;
  }

  private static List<Integer> items(int count) {
    return IntStream.range(0, count).boxed().toList();
  }

  private void pollUntilMillis(int count, long millis) {
    List<Integer> items = items(count);
    while (clock.wallMillis() < millis) {
      backlog.poll(items);
      if (later.isEmpty()) {
        clock.passMillis(10);
      } else {
        later.remove().run();
      }
    }
  }
}
