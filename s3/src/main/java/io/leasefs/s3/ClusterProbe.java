package io.leasefs.s3;

import io.leasefs.client.LeaseFs;
import io.leasefs.server.admin.Health;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Reports whether a master answers. At most one lookup is in progress. Thread-safe. */
final class ClusterProbe {
  private static final long WAIT_MILLIS = 2000;

  private final Supplier<LeaseFs> fs;
  private CompletableFuture<Boolean> lookup = CompletableFuture.completedFuture(false);

  ClusterProbe(Supplier<LeaseFs> fs) {
    this.fs = fs;
  }

  Health health() {
    boolean serving =
        current()
            .exceptionally(_ -> false)
            .completeOnTimeout(false, WAIT_MILLIS, TimeUnit.MILLISECONDS)
            .join();
    return new Health(serving, serving ? "serving" : "unreachable", Map.of());
  }

  private synchronized CompletableFuture<Boolean> current() {
    if (lookup.isDone()) {
      lookup =
          CompletableFuture.supplyAsync(() -> fs.get().exists("/"), Thread::startVirtualThread);
    }
    return lookup;
  }
}
