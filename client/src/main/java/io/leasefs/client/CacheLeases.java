package io.leasefs.client;

import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.time.Duration;
import java.util.function.Consumer;

/**
 * Extends the leases of the metadata cache to a second cache, such as the kernel's. That cache is
 * never stale if it keeps a status for no longer than {@link #remaining}, and discards it when
 * {@link #whenDropped} reports its path. Thread-safe.
 */
public final class CacheLeases {
  private final MetadataCache cache;

  CacheLeases(MetadataCache cache) {
    this.cache = cache;
  }

  /**
   * Adds a listener that is called with each path that leaves the cache, before the master allows
   * it to change. It runs on a network thread and must neither block nor throw.
   */
  public void whenDropped(Consumer<FilePath> listener) {
    cache.whenDropped(listener);
  }

  /** Returns how long this result of {@code stat} may be kept; zero if it is not leased. */
  public Duration remaining(String path, FileStatus status) {
    return Duration.ofNanos(cache.remainingNanos(path, status));
  }
}
