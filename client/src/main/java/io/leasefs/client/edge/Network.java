package io.leasefs.client.edge;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.model.ServerAddress;

/**
 * Connects to the servers of a cluster. Calls to an unreachable server fail with UNREACHABLE. Calls
 * to one address share a connection. Thread-safe; never blocks.
 */
public interface Network {
  MasterApi master(ServerAddress address);

  AdminApi admin(ServerAddress address);

  ChunkApi chunkServer(ServerAddress address);

  /**
   * Like {@link #chunkServer}, for an address that the server need not advertise, such as an alias.
   */
  default ChunkApi anyChunkServer(ServerAddress address) {
    return chunkServer(address);
  }

  /** Returns the optional fast path for reading sealed chunks. */
  default DirectReads directReads() {
    return DirectReads.NONE;
  }

  /** Takes a token for reading that came with a lookup, which was sent at this time. */
  default void useReadToken(ChunkTokens.Token token, long requestedAt) {}

  /** Returns a view of the timer that is slower while this network's threads are overloaded. */
  default Scheduler paced(Scheduler timer) {
    return timer;
  }

  /** Closes all connections. Calls in progress fail. */
  void close();
}
