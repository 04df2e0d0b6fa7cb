package io.leasefs.chunkserver;

import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.model.ChunkHandle;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/**
 * Gives each chunk its own serial executor, so that a task that hangs on a disk holds up no other
 * chunk. An executor takes memory only while it has tasks. Thread-safe.
 */
final class ChunkExecutors {
  private record Busy(Executor serial, int tasks) {}

  private final Executor pool;
  private final ConcurrentHashMap<ChunkHandle, Busy> busy = new ConcurrentHashMap<>();

  ChunkExecutors(Executor pool) {
    this.pool = pool;
  }

  void execute(ChunkHandle chunk, Runnable task) {
    busy.compute(
            chunk,
            (_, known) ->
                known == null
                    ? new Busy(new SerialExecutor(pool), 1)
                    : new Busy(known.serial, known.tasks + 1))
        .serial
        .execute(() -> run(chunk, task));
  }

  private void run(ChunkHandle chunk, Runnable task) {
    try {
      task.run();
    } finally {
      busy.computeIfPresent(
          chunk, (_, known) -> known.tasks == 1 ? null : new Busy(known.serial, known.tasks - 1));
    }
  }
}
