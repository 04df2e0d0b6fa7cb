package io.leasefs.server.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class ThreadsTest {
  @Test
  void serialThreadKeepsTheOrderAndOutlivesAFailedTask() throws Exception {
    List<Integer> seen = Collections.synchronizedList(new ArrayList<>());
    CountDownLatch done = new CountDownLatch(1);
    try (SerialThread serial = new SerialThread("test")) {
      serial.execute(() -> seen.add(1));
      serial.execute(() -> {
        throw new IllegalStateException("on purpose");
      });
      serial.execute(() -> seen.add(2));
      serial.execute(done::countDown);
      assertThat(done.await(10, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(seen).containsExactly(1, 2);
  }

  @Test
  void aCallerRunsAFewTasksOfAnIdleThreadAndLeavesTheRestToIt() throws Exception {
    List<String> runners = new CopyOnWriteArrayList<>();
    CountDownLatch done = new CountDownLatch(1);
    try (SerialThread serial = new SerialThread("serial")) {
      serial.executeHereIfIdle(() -> {
        for (int i = 0; i < SerialThread.MAX_CALLER_TASKS; i++) {
          serial.executeHereIfIdle(() -> runners.add(Thread.currentThread().getName()));
        }
        serial.execute(done::countDown);
        runners.add("first");
      });
      assertThat(done.await(10, TimeUnit.SECONDS)).isTrue();
    }
    String caller = Thread.currentThread().getName();
    assertThat(runners).containsExactly("first", caller, caller, caller, "serial");
  }

  @Test
  void tasksOfManyCallersNeverOverlapAndKeepEachCallersOrder() throws Exception {
    int callers = 4;
    int each = 20_000;
    int[] next = new int[callers];
    int[] total = {0};
    CountDownLatch done = new CountDownLatch(callers * each);
    try (SerialThread serial = new SerialThread("serial")) {
      for (int c = 0; c < callers; c++) {
        int caller = c;
        Executor way = c == 0 ? serial : serial::executeHereIfIdle;
        Runnable submit =
            () -> {
              for (int i = 0; i < each; i++) {
                int number = i;
                way.execute(() -> {
                  next[caller] += next[caller] == number ? 1 : 0;
                  total[0]++;
                  done.countDown();
                });
              }
            };
        Thread.ofPlatform().start(submit);
      }
      assertThat(done.await(60, TimeUnit.SECONDS)).isTrue();
    }
    assertThat(next).containsOnly(each);
    assertThat(total[0]).isEqualTo(callers * each);
  }

  @Test
  void cancelledTimerDoesNotFire() throws Exception {
    CountDownLatch later = new CountDownLatch(1);
    CountDownLatch never = new CountDownLatch(1);
    CountDownLatch cancelled = new CountDownLatch(1);
    try (TimerThread timers = new TimerThread("test")) {
      // The thread is held back until the cancellation, else a slow machine could fire before it.
      var held = timers.after(0, () -> awaitQuietly(cancelled));
      timers.after(1, never::countDown).cancel();
      cancelled.countDown();
      var last = timers.after(2, later::countDown);
      assertThat(later.await(10, TimeUnit.SECONDS)).isTrue();
      held.cancel();
      last.cancel();
    }
    assertThat(never.getCount()).isEqualTo(1);
  }

  @Test
  void slackMakesLongDelaysEndTogetherAndNeverEarly() {
    try (TimerThread timers = new TimerThread("test", 10)) {
      assertThat(101 + timers.withSlack(101, 20)).isEqualTo(130);
      assertThat(110 + timers.withSlack(110, 20)).isEqualTo(130);
      assertThat(-109 + timers.withSlack(-109, 20)).isEqualTo(-80);
      assertThat(timers.withSlack(102, 19)).isEqualTo(19);
      assertThat(timers.withSlack(0, Long.MAX_VALUE)).isEqualTo(Long.MAX_VALUE);
    }
  }

  private static void awaitQuietly(CountDownLatch latch) {
    try {
      if (!latch.await(10, TimeUnit.SECONDS)) {
        throw new IllegalStateException("not cancelled within 10 s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
