package io.leasefs.tools.torture.run;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class HealingsTest {
  private static final long HOUR = TimeUnit.HOURS.toNanos(1);

  private final List<String> story = new CopyOnWriteArrayList<>();
  private final Healings healings = new Healings(story::add);

  @Test
  void frozenMountIsResumedWhileARestartHasNotEnded() throws InterruptedException {
    CountDownLatch started = new CountDownLatch(1);
    CountDownLatch resumed = new CountDownLatch(1);
    long now = System.nanoTime();
    healings.schedule(now, List.of("cs4"), () -> Uninterruptibles.awaitUninterruptibly(started));
    healings.schedule(now + 1, List.of("mount1"), resumed::countDown);

    resumed.await();
    assertThat(healings.isFaulty("cs4")).isTrue();
    assertThat(healings.hasRunFor(0)).isTrue();
    assertThat(healings.hasRunFor(HOUR)).isFalse();

    started.countDown();
    healings.finish();
    assertThat(healings.isFaulty("cs4")).isFalse();
    assertThat(healings.hasRunFor(0)).isFalse();
  }

  @Test
  void faultLastsUntilItsTimeOrTheEnd() throws InterruptedException {
    healings.schedule(System.nanoTime() + HOUR, List.of("cs1"), () -> story.add("healed"));
    assertThat(healings.isFaulty("cs1")).isTrue();
    assertThat(healings.hasRunFor(0)).isFalse();
    assertThat(story).isEmpty();

    healings.finish();
    assertThat(story).containsExactly("healed");
    assertThat(healings.failures()).isEmpty();
  }

  @Test
  void failedRestartIsReported() throws InterruptedException {
    healings.schedule(
        System.nanoTime(),
        List.of("cs4", "cs5"),
        () -> {
          throw new IllegalStateException("no disk");
        });
    healings.finish();
    assertThat(healings.failures())
        .containsExactly("cs4 or cs5 did not come up again: no disk")
        .isEqualTo(story);
  }

  @Test
  void cancelledRunRestartsNothing() throws InterruptedException {
    healings.schedule(System.nanoTime() + HOUR, List.of("cs1"), () -> story.add("healed"));
    healings.cancel();
    healings.finish();
    assertThat(story).isEmpty();
  }
}
