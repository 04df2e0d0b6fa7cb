package io.leasefs.client;

/**
 * The use of a client's metadata cache.
 *
 * @param hits lookups answered without a request to the master
 * @param misses lookups sent to the master
 * @param entries paths cached now
 */
public record CacheStatistics(long hits, long misses, int entries) {}
