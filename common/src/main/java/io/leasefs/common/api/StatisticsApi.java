package io.leasefs.common.api;

import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The counters of a chunkserver. */
public interface StatisticsApi {
  CompletableFuture<Statistics> statistics();

  /**
   * The bytes that a server has moved since it started, including message headers.
   *
   * @param writtenBytes received from clients
   * @param readBytes sent to readers
   * @param copiedBytes sent to other chunkservers for repair and rebalancing
   * @param fileSystems equal for servers that share their disks; empty if unknown
   */
  record Statistics(long writtenBytes, long readBytes, long copiedBytes, Set<String> fileSystems) {
    public Statistics {
      fileSystems = Set.copyOf(fileSystems);
    }
  }
}
