package io.leasefs.common.concurrent;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SerialExecutorTest {
  private final List<Integer> ran = new ArrayList<>();

  @Test
  void directExecutorIsNotReenteredAndSurvivesAFailingTask() {
    SerialExecutor serial = SerialExecutor.direct();
    serial.execute(() -> {
      serial.execute(() -> ran.add(2));
      ran.add(1);
      throw new IllegalStateException("expected by the test");
    });
    serial.execute(() -> ran.add(3));
    assertThat(ran).containsExactly(1, 2, 3);
  }

  @Test
  void pooledExecutorYieldsItsThreadAndKeepsTheOrder() {
    ArrayDeque<Runnable> pool = new ArrayDeque<>();
    SerialExecutor serial = new SerialExecutor(pool::add);
    for (int i = 0; i < 100; i++) {
      int task = i;
      serial.execute(() -> ran.add(task));
    }
    pool.remove().run();
    assertThat(ran).hasSize(64);
    pool.remove().run();
    assertThat(ran).hasSize(100).isSorted();
    assertThat(pool).isEmpty();
  }
}
