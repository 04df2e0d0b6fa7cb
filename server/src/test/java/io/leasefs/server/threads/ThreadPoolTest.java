package io.leasefs.server.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ThreadPoolTest {
  @Test
  void aBlockedThreadIsReplaced() {
    CompletableFuture<Thread> blocked = new CompletableFuture<>();
    CompletableFuture<Thread> next = new CompletableFuture<>();
    try (ThreadPool pool = new ThreadPool("test", 1)) {
      pool.execute(
          () -> {
            blocked.complete(Thread.currentThread());
            next.join();
          });
      pool.execute(() -> next.complete(Thread.currentThread()));
      blocked.join();
      pool.replaceBlockedThreads();
      assertThat(next).isNotDone();

      pool.replaceBlockedThreads();

      assertThat(next).succeedsWithin(Duration.ofSeconds(50)).isNotEqualTo(blocked.join());
    }
  }
}
