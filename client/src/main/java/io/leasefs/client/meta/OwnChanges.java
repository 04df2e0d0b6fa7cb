package io.leasefs.client.meta;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.RequestId;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends a caching client's changes together with the leases that they would revoke, and caches the
 * new attributes in their replies. The master revokes whatever is not released, so correctness
 * depends neither on {@link AffectedPaths} nor on whether a change is answered. Thread-safe.
 */
final class OwnChanges {
  /** For a client without a cache. */
  static final OwnChanges UNCACHED = new OwnChanges(() -> null);

  private final Supplier<@Nullable CacheSession> current;

  OwnChanges(Supplier<@Nullable CacheSession> current) {
    this.current = current;
  }

  boolean releasesLeases() {
    return current.get() != null;
  }

  /** Makes one attempt. */
  CompletableFuture<SmallFiles.BatchResult> writeFiles(
      MasterApi master, RequestId id, SmallFiles.Batch batch) {
    CacheSession session = current.get();
    Caching.Release release = session == null ? null : session.release(batch.members());
    if (session == null || release == null) {
      return master.writeFiles(id, batch);
    }
    return master
        .cacheWriteFiles(id, batch, release)
        .thenApply(reply -> {
          session.put(release, reply.lookups());
          return reply.result();
        });
  }
}
