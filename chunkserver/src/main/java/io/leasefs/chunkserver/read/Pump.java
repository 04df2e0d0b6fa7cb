package io.leasefs.chunkserver.read;

import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Moves parts from a source to a sink while the sink is ready. Under backpressure it holds neither
 * a thread nor a buffer. Completes its future after the last part, or fails it if the source fails
 * or the sink closes.
 *
 * @param <T> the type of a part
 * @param <R> the type of the final result
 */
public final class Pump<T, R> {
  /** Produces the parts. Called by one thread at a time; may block on the disk. */
  public interface Source<T, R> {
    /**
     * Passes the next part, if any, to the sink.
     *
     * @return false if no parts remain
     */
    boolean next(Sink<T> sink) throws IOException;

    /** The result after the last part. */
    R end();

    /** Translates a failure of {@link #next} into the error for the caller. */
    Throwable failed(Exception failure);
  }

  private enum State {
    IDLE,
    RUNNING,
    /** The sink signalled readiness while the pump was running, so the pump must check again. */
    AGAIN,
    DONE
  }

  private final Executor executor;
  private final Source<T, R> source;
  private final Sink<T> sink;
  private final CompletableFuture<R> future;

  /** Guarded by this. */
  private State state = State.IDLE;

  /**
   * Creates a pump.
   *
   * @param executor runs the pump, which may block on the disk
   * @param future completed by this pump
   */
  public Pump(Executor executor, Source<T, R> source, Sink<T> sink, CompletableFuture<R> future) {
    this.executor = executor;
    this.source = source;
    this.sink = sink;
    this.future = future;
  }

  /** Starts the pump. May be called from any thread; does not block. */
  public void start() {
    sink.onReady(this::wake);
    wake();
  }

  private void wake() {
    synchronized (this) {
      switch (state) {
        case DONE, AGAIN -> {
          return;
        }
        case RUNNING -> {
          state = State.AGAIN;
          return;
        }
        case IDLE -> state = State.RUNNING;
      }
    }
    executor.execute(this::run);
  }

  private void run() {
    @Nullable Throwable failure = null;
    boolean done = false;
    try {
      do {
        done = pumpWhileReady();
      } while (!done && again());
    } catch (IOException | RuntimeException e) {
      failure = source.failed(e);
    }
    if (failure != null || done) {
      synchronized (this) {
        state = State.DONE;
      }
    }
    // Complete the future outside the lock, because its callbacks may run arbitrary code.
    if (failure != null) {
      future.completeExceptionally(failure);
    } else if (done) {
      future.complete(source.end());
    }
  }

  /** Returns true after the last part, or false if the sink is not ready. */
  private boolean pumpWhileReady() throws IOException {
    while (true) {
      if (!sink.isOpen()) {
        throw new LeaseFsException(ErrorCode.UNREACHABLE, "the reader closed the stream");
      }
      if (!sink.isReady()) {
        return false;
      }
      if (!source.next(sink)) {
        return true;
      }
    }
  }

  private synchronized boolean again() {
    boolean again = state == State.AGAIN;
    state = again ? State.RUNNING : State.IDLE;
    return again;
  }
}
