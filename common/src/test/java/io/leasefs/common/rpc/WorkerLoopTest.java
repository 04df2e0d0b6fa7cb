package io.leasefs.common.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkerLoopTest {
  private final EventLoops loops = EventLoops.workers("worker", 1);
  private final ExecutorService pool = Executors.newFixedThreadPool(2);
  private final Executor jobs = loops.moveToLoop(pool);

  @AfterEach
  void stop() throws InterruptedException {
    loops.close();
    loops.group().terminationFuture().sync();
    pool.shutdown();
  }

  private Thread leader() throws Exception {
    return loops.group().submit(Thread::currentThread).get();
  }

  /** Runs the task as a job of the loop, retrying while the standby is not ready. */
  private Thread startOnLoop(Runnable task) throws Exception {
    while (true) {
      var unused = leader();
      CompletableFuture<Thread> started = new CompletableFuture<>();
      jobs.execute(
          () -> {
            if (WorkerLoop.current() == null) {
              started.complete(null);
            } else {
              started.complete(Thread.currentThread());
              task.run();
            }
          });
      if (started.get() != null) {
        return started.get();
      }
    }
  }

  @Test
  void aBlockedJobStopsNeitherTheLoopNorOtherJobs() throws Exception {
    for (int round = 0; round < 3; round++) {
      CompletableFuture<Void> disk = new CompletableFuture<>();
      CompletableFuture<Thread> queued = new CompletableFuture<>();
      Thread blocked =
          startOnLoop(
              () -> {
                jobs.execute(() -> queued.complete(Thread.currentThread()));
                disk.join();
              });

      assertThat(leader()).isNotEqualTo(blocked);
      assertThat(loops.group().next().inEventLoop(blocked)).isFalse();
      assertThat(queued.get()).isNotIn(blocked, leader());
      assertThat(CompletableFuture.supplyAsync(Thread::currentThread, jobs).get())
          .isNotIn(blocked, leader());
      disk.complete(null);
    }
  }

  @Test
  void aFailedJobLeavesTheLoopRunning() throws Exception {
    var unused =
        startOnLoop(
            () -> {
              throw new IllegalStateException("expected by the test");
            });

    assertThat(startOnLoop(() -> {}).getName()).startsWith("worker");
  }

  @Test
  void everyJobRunsOnceAcrossAShutdown() throws Exception {
    var unused = startOnLoop(() -> {});
    AtomicInteger runs = new AtomicInteger();
    CountDownLatch left = new CountDownLatch(10_000);
    for (int i = 0; i < 10_000; i++) {
      jobs.execute(
          () -> {
            runs.incrementAndGet();
            left.countDown();
          });
      if (i == 5_000) {
        loops.close();
      }
    }
    left.await();

    assertThat(runs).hasValue(10_000);
  }
}
