package io.leasefs.fuse.fs;

import io.leasefs.client.blocking.Waits;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Guesses which paths a mirror has made read-only, with at most one request per second. The master
 * refuses their changes in any case, so a wrong guess only delays the error. Thread-safe.
 */
final class ReadOnlyMirrors {
  private static final long REFRESH_NANOS = 1_000_000_000L;
  private static final long WAIT_MILLIS = 500;

  private final Supplier<CompletableFuture<List<Status>>> master;
  private final LongSupplier nanos;

  // Guarded by this.
  private CompletableFuture<List<Status>> request = CompletableFuture.completedFuture(List.of());
  private CompletableFuture<List<Status>> answer = request;
  private long askedNanos;

  ReadOnlyMirrors(Supplier<CompletableFuture<List<Status>>> master, LongSupplier nanos) {
    this.master = master;
    this.nanos = nanos;
    this.askedNanos = nanos.getAsLong() - REFRESH_NANOS;
  }

  boolean mayContain(FilePath path) {
    return Waits.join(mirrors()).stream()
        .anyMatch(mirror -> !mirror.writable() && path.isWithin(mirror.state().directory()));
  }

  /** A slow or unreachable master counts as one without mirrors. */
  private synchronized CompletableFuture<List<Status>> mirrors() {
    if (request.isDone() && nanos.getAsLong() - askedNanos >= REFRESH_NANOS) {
      askedNanos = nanos.getAsLong();
      request = master.get();
      answer =
          request
              .exceptionally(_ -> List.of())
              .completeOnTimeout(List.of(), WAIT_MILLIS, TimeUnit.MILLISECONDS);
    }
    return answer.copy();
  }
}
