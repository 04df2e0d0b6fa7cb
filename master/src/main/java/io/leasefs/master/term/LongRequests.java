package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The {@linkplain LongRequest long requests} of one term, so that a repeated attempt joins the work
 * instead of starting it again. Control loop only.
 */
public final class LongRequests {
  private static final int MAX_RUNNING = 64;

  /** Equal for the attempts of one request, whose result is a {@code T}. */
  public interface Key<T> {
    /** Names the work for the client. */
    String what();
  }

  private final Map<Key<?>, LongRequest<?>> running = new HashMap<>();
  private final Clock clock;
  private final TermTasks tasks;

  public LongRequests(Clock clock, TermTasks tasks) {
    this.clock = clock;
    this.tasks = tasks;
  }

  public boolean has(Key<?> key) {
    return running.containsKey(key);
  }

  /**
   * Serves one attempt.
   *
   * @param start begins the work unless it is running. It must pass its argument to {@link
   *     TermTasks#background(CompletableFuture, Runnable)} between steps, and finally complete it.
   */
  public <T> void serve(
      Key<T> key, CompletableFuture<T> reply, Consumer<CompletableFuture<T>> start) {
    @SuppressWarnings("unchecked") // The key determines the type.
    LongRequest<T> known = (LongRequest<T>) running.get(key);
    if (known != null) {
      known.answer(reply);
      if (known.isDone()) {
        running.remove(key);
      }
      return;
    }
    LongRequest<T> request = new LongRequest<>(clock, key.what());
    start.accept(request);
    if (!request.isDone() && running.size() >= MAX_RUNNING) {
      request.cancel(/* mayInterruptIfRunning= */ false);
      throw new LeaseFsException(
          ErrorCode.BUSY, "too many long requests are in progress", "try again");
    }
    request.answer(reply);
    running.put(key, request);
    var _ = request.whenComplete((_, _) -> ended(key, request));
  }

  /** A result that comes between two attempts is kept for the second. */
  private void ended(Key<?> key, LongRequest<?> request) {
    if (request.isCompletedExceptionally() || request.isAwaited()) {
      running.remove(key, request);
    } else {
      tasks.after(LongRequest.ABANDONED_NANOS, () -> running.remove(key, request));
    }
  }
}
