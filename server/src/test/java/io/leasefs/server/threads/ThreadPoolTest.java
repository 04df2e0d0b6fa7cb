package io.leasefs.server.threads;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ThreadPoolTest {
  @Test
  void anIdleThreadIsUsedBeforeAnotherStarts() {
    Set<Thread> used = new HashSet<>();
    try (ThreadPool pool = new ThreadPool("test", 8)) {
      for (int i = 0; i < 8; i++) {
        Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, pool).join();
        used.add(thread);
        while (thread.getState() != Thread.State.TIMED_WAITING) {
          Thread.onSpinWait();
        }
      }
    }
    assertThat(used).hasSize(1);
  }

  @Test
  void everyTaskRunsOnABoundedNumberOfThreads() throws InterruptedException {
    Set<Thread> used = ConcurrentHashMap.newKeySet();
    Semaphore room = new Semaphore(5);
    try (ThreadPool pool = new ThreadPool("test", 3)) {
      for (int i = 0; i < 5_000; i++) {
        room.acquire();
        pool.execute(() -> {
          used.add(Thread.currentThread());
          room.release();
        });
      }
      room.acquire(5);
    }
    assertThat(used).hasSizeBetween(1, 3);
  }

  @Test
  void neitherAnErrorNorAnInterruptAffectsTheNextTask() {
    CompletableFuture<Throwable> reported = new CompletableFuture<>();
    try (ThreadPool pool = new ThreadPool("test", 1)) {
      pool.execute(() -> {
        Thread.currentThread().setUncaughtExceptionHandler((_, e) -> reported.complete(e));
        throw new LinkageError("expected");
      });
      pool.execute(() -> Thread.currentThread().interrupt());
      assertThat(CompletableFuture.supplyAsync(Thread::interrupted, pool).join()).isFalse();
    }
    assertThat(reported.join()).hasMessage("expected");
  }

  @Test
  void closingRunsEarlierTasksAndDropsLaterOnes() throws InterruptedException {
    ThreadPool pool = new ThreadPool("test", 1);
    Thread thread = CompletableFuture.supplyAsync(Thread::currentThread, pool).join();
    AtomicInteger ran = new AtomicInteger();
    for (int i = 0; i < 100; i++) {
      pool.execute(ran::incrementAndGet);
    }
    pool.close();
    pool.execute(ran::incrementAndGet);
    thread.join();
    assertThat(ran).hasValue(100);
  }

  @Test
  void aBlockedThreadIsReplaced() {
    CompletableFuture<Thread> blocked = new CompletableFuture<>();
    CompletableFuture<Thread> next = new CompletableFuture<>();
    try (ThreadPool pool = new ThreadPool("test", 1)) {
      pool.execute(() -> {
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
