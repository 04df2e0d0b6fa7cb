package io.leasefs.master.service;

import io.leasefs.common.edge.Scheduler;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A query that visits every chunkserver, such as the cluster's status. Any client may ask for it,
 * so its cost must not grow with the number of callers. In a large cluster, the query therefore
 * pauses between runs, for a quarter of a second with 1,000 servers. All requests that arrive
 * during a pause share one answer. Thread-safe.
 */
final class SharedQuery<T> {
  private static final long PAUSE_NANOS_PER_SERVER = 250_000;

  /** Visiting this many servers costs about as much as any other request. */
  private static final int FEW_SERVERS = 32;

  record Answer<T>(T value, int servers) {}

  private final Scheduler scheduler;
  private final LongSupplier nanos;
  private final Supplier<CompletableFuture<Answer<T>>> query;
  private @Nullable CompletableFuture<T> next;
  private @Nullable CompletableFuture<T> latest;
  private long latestStartNanos;
  private volatile long pauseNanos;

  SharedQuery(
      Scheduler scheduler, LongSupplier nanos, Supplier<CompletableFuture<Answer<T>>> query) {
    this.scheduler = scheduler;
    this.nanos = nanos;
    this.query = query;
  }

  /** The answer of a run that starts after this call, so it shows every earlier change. */
  CompletableFuture<T> current() {
    CompletableFuture<T> answer = new CompletableFuture<>();
    long waitNanos;
    synchronized (this) {
      if (next != null) {
        return next.copy();
      }
      next = answer;
      waitNanos = pauseLeftNanos();
    }
    if (waitNanos > 0) {
      var _ = scheduler.after(waitNanos, () -> run(answer));
    } else {
      run(answer);
    }
    return answer.copy();
  }

  /** Like {@link #current}, but returns the last answer instead of waiting for a pause to end. */
  CompletableFuture<T> recent() {
    synchronized (this) {
      if (latest != null && pauseLeftNanos() > 0) {
        return latest.copy();
      }
    }
    return current();
  }

  private long pauseLeftNanos() {
    return latest == null ? 0 : pauseNanos - (nanos.getAsLong() - latestStartNanos);
  }

  private void run(CompletableFuture<T> answer) {
    synchronized (this) {
      next = null;
      latest = answer;
      latestStartNanos = nanos.getAsLong();
    }
    Requests.forward(query.get().thenApply(this::finished), answer);
  }

  private T finished(Answer<T> answer) {
    pauseNanos = answer.servers() > FEW_SERVERS ? answer.servers() * PAUSE_NANOS_PER_SERVER : 0;
    return answer.value();
  }
}
