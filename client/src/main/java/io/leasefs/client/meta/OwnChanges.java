package io.leasefs.client.meta;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.Caching;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.RequestId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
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

  /** Makes one attempt. {@code ordinary} has the same effect, and releases nothing. */
  <T> CompletableFuture<T> changePath(
      MasterApi master,
      RequestId id,
      PathChange.At at,
      Function<Optional<FileStatus>, T> result,
      Supplier<CompletableFuture<T>> ordinary) {
    return send(
        List.of(at),
        release -> master.cacheChangePath(id, at.path(), at.change(), release),
        Caching.PathChanged::lookups,
        reply -> result.apply(reply.status()),
        ordinary);
  }

  /** Makes one attempt. */
  CompletableFuture<SmallFiles.BatchResult> writeFiles(
      MasterApi master, RequestId id, SmallFiles.Batch batch) {
    return send(
        batch.members(),
        release -> master.cacheWriteFiles(id, batch, release),
        Caching.FilesWritten::lookups,
        Caching.FilesWritten::result,
        () -> master.writeFiles(id, batch));
  }

  private <R, T> CompletableFuture<T> send(
      List<SmallFiles.Change> changes,
      Function<Caching.Release, CompletableFuture<R>> request,
      Function<R, List<Caching.Lookup>> lookups,
      Function<R, T> result,
      Supplier<CompletableFuture<T>> ordinary) {
    CacheSession session = current.get();
    Caching.Release release = session == null ? null : session.release(changes);
    if (session == null || release == null) {
      return ordinary.get();
    }
    return request
        .apply(release)
        .thenApply(
            reply -> {
              session.put(release, lookups.apply(reply));
              return result.apply(reply);
            })
        .exceptionallyCompose(
            // An older master may have become the leader. The request id keeps this safe.
            failure ->
                Futures.failureOf(failure).code() == ErrorCode.INVALID_ARGUMENT
                    ? ordinary.get()
                    : CompletableFuture.failedFuture(failure));
  }
}
