package io.leasefs.server.disk;

import io.leasefs.common.edge.Clock;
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
 * <p>Thread-safe. {@link Done} runs on the executor's thread and must not block.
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
    final long sinceNanos;
    List<Done> waiting = new ArrayList<>(2);
    List<Done> running = List.of();

    Batch(DiskFile file, long sinceNanos) {
      this.file = file;
      this.sinceNanos = sinceNanos;
    }
  }

  private final Executor executor;
  private final Clock clock;
  private final int parallel;

  /** The files whose fsync is waiting or running. Guarded by this, like the fields below. */
  private final IdentityHashMap<DiskFile, Batch> batches = new IdentityHashMap<>();

  private final ArrayDeque<Batch> ready = new ArrayDeque<>();
  private final IdentityHashMap<Batch, Long> begun = new IdentityHashMap<>();
  private long forces;

  /**
   * Creates a queue.
   *
   * @param executor runs the blocking fsyncs
   * @param parallel the maximum number of concurrent fsyncs
   */
  public ForceQueue(Executor executor, Clock clock, int parallel) {
    if (parallel < 1) {
      throw new IllegalArgumentException("parallel < 1: " + parallel);
    }
    this.executor = executor;
    this.clock = clock;
    this.parallel = parallel;
  }

  /** Makes everything written to the file so far durable, then calls {@code done}. */
  public void force(DiskFile file, Done done) {
    boolean start;
    synchronized (this) {
      Batch batch = batches.get(file);
      if (batch == null) {
        batch = new Batch(file, clock.nanos());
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

  /**
   * How long the oldest fsync has been running or queued, in nanoseconds; 0 if there is none. A
   * disk is stalled when this exceeds the stall limit W (protocol, section 1).
   */
  public synchronized long stalledNanos() {
    long now = clock.nanos();
    long longest = 0;
    for (long since : begun.values()) {
      longest = Math.max(longest, now - since);
    }
    for (Batch batch : ready) {
      longest = Math.max(longest, now - batch.sinceNanos);
    }
    return longest;
  }

  /** The number of fsyncs started. Requests per fsync measure the benefit of group commit. */
  public synchronized long forces() {
    return forces;
  }

  /** The number of tasks submitted to the executor that have not started. */
  private int starting;

  /** Returns true if the caller must submit one task to the executor. Requires the lock. */
  private boolean startOne() {
    if (ready.size() > starting && begun.size() + starting < parallel) {
      starting++;
      return true;
    }
    return false;
  }

  private void run() {
    Batch batch;
    synchronized (this) {
      starting--;
      batch = ready.remove();
      batch.running = batch.waiting;
      batch.waiting = new ArrayList<>(2);
      begun.put(batch, clock.nanos());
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
    List<Done> answered;
    boolean start;
    synchronized (this) {
      answered = batch.running;
      begun.remove(batch);
      batches.remove(batch.file);
      if (!batch.waiting.isEmpty()) {
        Batch next = new Batch(batch.file, clock.nanos());
        next.waiting = batch.waiting;
        batches.put(batch.file, next);
        ready.add(next);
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
