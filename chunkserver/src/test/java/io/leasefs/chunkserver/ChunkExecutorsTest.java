package io.leasefs.chunkserver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.server.threads.ThreadPool;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ChunkExecutorsTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(1);

  private final List<Integer> ran = new ArrayList<>();

  @Test
  void aChunkContinuesAfterAFailedTaskAndAfterAFullTurn() {
    ArrayDeque<Runnable> pool = new ArrayDeque<>();
    ChunkExecutors executors = new ChunkExecutors(pool::add);
    executors.execute(
        CHUNK,
        () -> {
          throw new IllegalStateException();
        });
    for (int i = 0; i < 100; i++) {
      executors.execute(CHUNK, () -> ran.add(0));
    }
    assertThatIllegalStateException().isThrownBy(() -> pool.remove().run());
    pool.remove().run();
    assertThat(ran).hasSize(64);
    pool.remove().run();
    assertThat(ran).hasSize(100);
    assertThat(pool).isEmpty();
  }

  @Test
  void tasksThatArriveAsTheChunkBecomesIdleRunInOrder() throws InterruptedException {
    Semaphore room = new Semaphore(2);
    try (ThreadPool pool = new ThreadPool("test", 4)) {
      ChunkExecutors executors = new ChunkExecutors(pool);
      for (int i = 0; i < 5_000; i++) {
        int number = i;
        room.acquire();
        executors.execute(
            CHUNK,
            () -> {
              ran.add(number);
              room.release();
            });
      }
      room.acquire(2);
    }
    assertThat(ran).hasSize(5_000).isSorted();
  }
}
