package io.leasefs.s3;

import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.server.admin.Health;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Reports whether a master answers any of the clients, so that one user's expired certificate does
 * not take the gateway from the others. At most one lookup is in progress. Thread-safe.
 */
final class ClusterProbe {
  private static final long WAIT_MILLIS = 2000;
  private static final Health SILENT = unreachable("no master has answered within 2 s");
  private static final Health SERVING = new Health(/* serving= */ true, "serving", Map.of());
  private static final Health OLD_LEADER =
      Health.failing("old_master", "the leading master has release 0.7: upgrade the masters");

  private final Supplier<List<LeaseFs>> clients;
  private CompletableFuture<Health> lookup = CompletableFuture.completedFuture(SILENT);

  /** The position of the client that is tried first. Only the lookup in progress uses it. */
  private int next;

  private boolean seenNewLeader;

  ClusterProbe(Supplier<List<LeaseFs>> clients) {
    this.clients = clients;
  }

  Health health() {
    return current()
        .exceptionally(bug -> unreachable(bug.toString()))
        .completeOnTimeout(SILENT, WAIT_MILLIS, TimeUnit.MILLISECONDS)
        .join();
  }

  private synchronized CompletableFuture<Health> current() {
    if (lookup.isDone()) {
      lookup = CompletableFuture.supplyAsync(this::lookUp, Thread::startVirtualThread);
    }
    return lookup;
  }

  private Health lookUp() {
    List<LeaseFs> all = clients.get();
    Health failed = SILENT;
    for (int tried = 0; tried < all.size(); tried++, next++) {
      next %= all.size();
      try {
        var _ = all.get(next).exists("/");
        return hasSeenNewLeader(all.get(next)) ? SERVING : OLD_LEADER;
      } catch (LeaseFsException e) {
        failed = unreachable(String.valueOf(e.getMessage()));
      }
    }
    return failed;
  }

  /** Until then, a rolling upgrade must leave the requests to the older gateways. */
  private boolean hasSeenNewLeader(LeaseFs fs) {
    seenNewLeader =
        seenNewLeader
            || !LeaseFs.join(InternalAccess.masters(fs).router().currentGreeting())
                .version()
                .startsWith("0.7.");
    return seenNewLeader;
  }

  private static Health unreachable(String problem) {
    return Health.failing("unreachable", problem);
  }
}
