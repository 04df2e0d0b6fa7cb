package io.leasefs.client;

import io.leasefs.client.blocking.MasterCalls;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.meta.MetadataCache;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/**
 * Extends the leases of the metadata cache to a second cache, such as the kernel's. That cache is
 * never stale if it keeps a status for no longer than {@link #remaining}, and discards it when
 * {@link #whenDropped} reports its path. Thread-safe.
 */
public final class CacheLeases {
  final MetadataCache cache;
  private final MasterCalls masters;

  CacheLeases(MetadataCache cache, MasterCalls masters) {
    this.masters = masters;
    this.cache = cache;
  }

  /**
   * Adds a listener that is called with each path that leaves the cache, before the master allows
   * it to change. It runs on a network thread and must neither block nor throw.
   */
  public void whenDropped(Consumer<FilePath> listener) {
    cache.whenDropped(listener);
  }

  /**
   * Like {@link LeaseFs#list(String, String, int)}, but only the entries' paths, ids and types are
   * sure to be current. It stays cached while the entries are written or their attributes change.
   */
  public List<FileStatus> names(String directory, String after, int limit) {
    FilePath parsed = FilePath.parse(directory);
    masters.beforeRequest();
    return Waits.join(cache.names(parsed, after, limit));
  }

  /** Returns how long this result of {@code stat} may be kept; zero if it is not leased. */
  public Duration remaining(String path, FileStatus status) {
    return Duration.ofNanos(cache.remainingNanos(path, status));
  }
}
