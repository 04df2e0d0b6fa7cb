package io.leasefs.client;

import io.leasefs.common.model.Location;
import java.util.List;

/** The range of a file that one chunk holds, and the replicas that the master can reach. */
public record ChunkLocation(long offset, long length, List<Location> replicas) {
  public ChunkLocation {
    replicas = List.copyOf(replicas);
  }
}
