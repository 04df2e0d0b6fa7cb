package io.leasefs.client.meta;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ServerAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Records the faults that only a new client can overcome: an eviction, and another cluster at the
 * masters' address. Thread-safe.
 */
final class ClientStanding {
  /** Completes with the first fault. */
  final CompletableFuture<LeaseFsException> unusable = new CompletableFuture<>();

  /** The configured id, or else the first that a master has named. */
  final AtomicReference<String> clusterId = new AtomicReference<>("");

  /** If set, every request fails with it, because ids and sessions mean something else there. */
  volatile @Nullable LeaseFsException otherCluster;

  /** Fails with WRONG_CLUSTER unless the master has named this client's cluster. */
  void checkCluster(ServerAddress master, String named) {
    String own = clusterId.updateAndGet(known -> known.isEmpty() ? named : known);
    // Release 0.7 names no cluster when it answers an announcement.
    if (!named.isEmpty() && !named.equals(own)) {
      LeaseFsException failure =
          new LeaseFsException(
              ErrorCode.WRONG_CLUSTER,
              "the master at %s belongs to cluster %s, not %s".formatted(master, named, own),
              "check the master address and the configured cluster id");
      otherCluster = failure;
      unusable.complete(failure);
      throw failure;
    }
  }
}
