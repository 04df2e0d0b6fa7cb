package io.leasefs.master.service;

import io.leasefs.common.api.Caching;
import io.leasefs.common.security.Caller;
import io.leasefs.common.security.Identity;
import io.leasefs.master.leader.ControlLoop;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/**
 * Ends the leases that a change's author has given up, and leases the new attributes once the
 * change is applied. Thread-safe and non-blocking.
 */
final class CacheReleases {
  private final ControlLoop loop;
  private final CacheLookups lookups;
  private final Ownership ownership;

  CacheReleases(ControlLoop loop, CacheLookups lookups, Ownership ownership) {
    this.loop = loop;
    this.lookups = lookups;
    this.ownership = ownership;
  }

  /** The result is the change's, whatever becomes of the release and the lookups. */
  <T, R> CompletableFuture<R> around(
      Caching.Release release,
      Supplier<CompletableFuture<T>> change,
      BiFunction<T, List<Caching.Lookup>, R> reply) {
    ownership.checkSession(release.session().id());
    Optional<Identity> caller = Caller.current();
    var _ = loop.tell(leader -> leader.caches.release(release));
    CompletableFuture<T> changed = change.get();
    CompletableFuture<R> result =
        changed.thenCompose(value ->
            lookups
                .afterChange(release, caller)
                .handle(
                    (found, failure) -> reply.apply(value, failure == null ? found : List.of())));
    // Lets the caller withdraw a change that is still queued.
    var _ =
        result.whenComplete((_, _) -> {
          if (result.isCancelled()) {
            changed.cancel(/* mayInterruptIfRunning= */ false);
          }
        });
    return result;
  }
}
