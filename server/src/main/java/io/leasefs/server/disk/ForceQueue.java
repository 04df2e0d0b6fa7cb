package io.leasefs.server.disk;

import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Group commit for one disk: one fsync completes all requests for that file made before it began.
 *
 * <p>A request that arrives during a file's fsync waits for the next one, because the running fsync
 * may have begun before its write. At most {@code parallel} files are synced at once, and the file
 * system's journal merges those into few commits. Each chunk has only a few requests outstanding,
 * so the queue needs no bound of its own.
 *
 * <p>Thread-safe. {@link Done} runs on the executor's thread. If it blocks, it delays only the
 * callbacks of the same fsync.
 */
public final class ForceQueue {
  /** A callback that is called once per request. */
  @FunctionalInterface
  public interface Done {
    /** A null failure means that everything written before the request is durable. */
    void forced(@Nullable IOException failure);
  }

  private static final class Batch {
    final DiskFile file;
    List<Done> waiting = new ArrayList<>(2);

    Batch(DiskFile file) {
      this.file = file;
    }
  }

  private final Executor executor;
  private final int parallel;

  /** The files whose fsync is waiting or running. Guarded by this, like the fields below. */
  private final IdentityHashMap<DiskFile, Batch> batches = new IdentityHashMap<>();

  private final ArrayDeque<Batch> ready = new ArrayDeque<>();
  private int begun;
  private long forces;

  /**
   * Creates a queue.
   *
   * @param executor runs the blocking fsyncs
   * @param parallel the maximum number of concurrent fsyncs
   */
  public ForceQueue(Executor executor, int parallel) {
    if (parallel < 1) {
      throw new IllegalArgumentException("parallel < 1: " + parallel);
    }
    this.executor = executor;
    this.parallel = parallel;
  }

  /** Makes everything written to the file so far durable, then calls {@code done}. */
  public void force(DiskFile file, Done done) {
    boolean start;
    synchronized (this) {
      Batch batch = batches.get(file);
      if (batch == null) {
        batch = new Batch(file);
        batches.put(file, batch);
        ready.add(batch);
      }
      batch.waiting.add(done);
      start = startOne();
    }
    if (start) {
      executor.execute(this::run);
    }
  }

  /** The number of fsyncs started. Requests per fsync measure the benefit of group commit. */
  public synchronized long forces() {
    return forces;
  }

  /** The number of tasks submitted to the executor that have not started. */
  private int starting;

  /** Returns true if the caller must submit one task to the executor. Requires the lock. */
  private boolean startOne() {
    if (ready.size() > starting && begun + starting < parallel) {
      starting++;
      return true;
    }
    return false;
  }

  private void run() {
    Batch batch;
    List<Done> answered;
    synchronized (this) {
      starting--;
      batch = ready.remove();
      answered = batch.waiting;
      batch.waiting = new ArrayList<>(2);
      begun++;
      forces++;
    }
    IOException failure = null;
    try {
      batch.file.force();
    } catch (IOException e) {
      failure = e;
    } catch (RuntimeException e) {
      failure = new IOException("force " + batch.file, e);
    }
    boolean start;
    synchronized (this) {
      begun--;
      if (batch.waiting.isEmpty()) {
        batches.remove(batch.file);
      } else {
        ready.add(batch);
      }
      start = startOne();
    }
    if (start) {
      executor.execute(this::run);
    }
    for (Done done : answered) {
      done.forced(failure);
    }
  }
}
