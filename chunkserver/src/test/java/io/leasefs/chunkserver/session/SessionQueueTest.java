package io.leasefs.chunkserver.session;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class SessionQueueTest {
  private final List<Runnable> thread = new ArrayList<>();
  private final SessionQueue queue = new SessionQueue(thread::add);

  @Test
  void deferredTaskWakesNobodyAndKeepsItsPlace() {
    List<String> ran = new ArrayList<>();
    queue.execute(() -> ran.add("deleted"));
    assertThat(queue.tryDefer(() -> ran.add("created"))).isTrue();
    assertThat(thread).hasSize(1);
    queue.execute(() -> ran.add("changed"));
    queue.execute(() -> ran.add("woken"));
    thread.forEach(Runnable::run);
    assertThat(ran).containsExactly("deleted", "created", "changed", "woken");
  }

  @Test
  void deferredTasksAreBounded() {
    for (int i = 0; i < SessionQueue.MAX_DEFERRED; i++) {
      assertThat(queue.tryDefer(() -> {})).isTrue();
    }
    assertThat(queue.tryDefer(() -> {})).isFalse();
    queue.execute(() -> {});
    assertThat(queue.tryDefer(() -> {})).isTrue();
  }
}
