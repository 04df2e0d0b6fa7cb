package io.leasefs.common.rpc.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.rpc.data.DataFormat.PacketType;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class DataLoopTest {
  private final DataLoop loop = new DataLoop("loop");
  private final ExecutorService pool =
      Executors.newCachedThreadPool(task -> new Thread(task, "pool"));
  private final Executor jobs = DataLoop.stayOnLoop(pool);
  private final CompletableFuture<Void> disk = new CompletableFuture<>();

  @AfterEach
  void stop() {
    disk.complete(null);
    loop.close();
    pool.shutdown();
  }

  private CompletableFuture<Thread> submit() {
    return CompletableFuture.supplyAsync(Thread::currentThread, jobs);
  }

  private <T> T onLoop(Supplier<T> task) {
    return CompletableFuture.supplyAsync(task, loop::execute).join();
  }

  /** Submits a job from the loop, and returns the thread that ran it. */
  private Thread runJob() {
    return onLoop(this::submit).join();
  }

  /** Submits a job that waits for the disk, and returns its thread. Call it on the loop. */
  private CompletableFuture<Thread> submitBlocking() {
    CompletableFuture<Thread> thread = new CompletableFuture<>();
    jobs.execute(() -> {
      thread.complete(Thread.currentThread());
      disk.join();
    });
    return thread;
  }

  @Test
  void onlyAJobFromTheLoopStaysOnIt() {
    assertThat(runJob().getName()).startsWith("loop");
    assertThat(submit().join().getName()).isEqualTo("pool");
  }

  @Test
  void aTaskThatWakesNobodyDoesNotDelayLaterOnes() {
    for (int i = 0; i < 100; i++) {
      CompletableFuture<Void> earlier =
          CompletableFuture.runAsync(() -> {}, loop::executeWhenAwake);
      assertThat(onLoop(earlier::isDone)).isTrue();
    }
  }

  @Test
  void aJobDoesNotRunOnItsCallersStack() {
    assertThat(onLoop(() -> submit().isDone())).isFalse();
  }

  @Test
  void aBlockedJobStopsNeitherConnectionsNorOtherJobs() throws Exception {
    try (TestConnection test = new TestConnection(loop)) {
      CompletableFuture<Thread> queuedBehind =
          onLoop(() -> {
            jobs.execute(disk::join);
            return submit();
          });
      assertThat(queuedBehind.get().getName()).isEqualTo("pool");
      test.peerSends(PacketType.MESSAGE);
      assertThat(test.received.take()).isEqualTo(PacketType.MESSAGE);
      assertThat(runJob().getName()).isEqualTo("pool");

      disk.complete(null);
      while (runJob().getName().equals("pool")) {
        Thread.sleep(1); // Jobs return to the loop once the blocked thread stands by.
      }
    }
  }

  @Test
  void packetsOfABlockedJobAreStillSent() throws Exception {
    try (TestConnection test = new TestConnection(loop)) {
      loop.execute(() ->
          jobs.execute(() -> {
            test.connection.send(PacketType.END, new byte[0]);
            test.connection.flush();
            disk.join();
          }));
      assertThat(test.peer.getInputStream().read()).isEqualTo(PacketType.END.code);
    }
  }

  @Test
  void aFailedJobDoesNotStopTheNextOne() {
    CompletableFuture<Thread> next =
        onLoop(() -> {
          jobs.execute(() -> {
            throw new IllegalStateException("expected by the test");
          });
          return submit();
        });
    assertThat(next.join()).isNotNull();
    assertThat(runJob()).isNotNull();
  }

  @Test
  void anErrorInAListenerClosesOnlyItsConnection() throws Exception {
    CompletableFuture<Throwable> reported = new CompletableFuture<>();
    loop.execute(
        () -> Thread.currentThread().setUncaughtExceptionHandler((t, e) -> reported.complete(e)));
    try (TestConnection failing = new TestConnection(loop);
        TestConnection other = new TestConnection(loop)) {
      failing.onPacket =
          () -> {
            throw new OutOfMemoryError("expected by the test");
          };
      assertThat(failing.survives(0)).isTrue();
      failing.peerSends(PacketType.MESSAGE);
      assertThat(failing.closed.get()).hasCauseInstanceOf(OutOfMemoryError.class);
      assertThat(reported.get()).isInstanceOf(OutOfMemoryError.class);
      other.peerSends(PacketType.MESSAGE);
      assertThat(other.received.take()).isEqualTo(PacketType.MESSAGE);
    }
  }

  @Test
  void closingEndsConnectionsAndThreadsEvenDuringABlockedJob() throws Exception {
    try (TestConnection test = new TestConnection(loop)) {
      Thread blocked = onLoop(this::submitBlocking).join();
      loop.close();
      assertThat(test.closed.get()).isInstanceOf(ClosedChannelException.class);
      disk.complete(null);
      blocked.join();
      assertThatThrownBy(() -> loop.adopt(() -> {})).isInstanceOf(ClosedChannelException.class);
    }
  }

  @Test
  void jobsThatAreQueuedAtShutdownRunOnTheirPool() {
    CompletableFuture<Thread> last =
        onLoop(() -> {
          CompletableFuture<Thread> job = submit();
          loop.close();
          return job;
        });
    assertThat(last.join().getName()).isEqualTo("pool");
  }
}
