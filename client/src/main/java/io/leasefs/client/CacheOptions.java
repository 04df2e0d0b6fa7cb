package io.leasefs.client;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.Caching;

/**
 * Settings of the metadata cache.
 *
 * @param name identifies this client in {@code leasefs why}; 1 to 128 characters
 * @param maxEntries the number of paths to cache; the oldest entry makes room for a new one
 */
public record CacheOptions(String name, int maxEntries) {
  public CacheOptions {
    if (name.isEmpty() || name.length() > Caching.MAX_NAME_CHARS) {
      throw invalid(
          "the cache name must have 1 to "
              + Caching.MAX_NAME_CHARS
              + " characters, not "
              + name.length());
    }
    if (maxEntries < 1) {
      throw invalid("the cache must hold at least 1 entry, not " + maxEntries);
    }
  }

  /** A cache of 10,000 paths. */
  public static CacheOptions named(String name) {
    return new CacheOptions(name, 10_000);
  }
}
