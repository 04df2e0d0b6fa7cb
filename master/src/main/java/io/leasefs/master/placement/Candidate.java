package io.leasefs.master.placement;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerId;

/**
 * A server that can take a replica, and the disk that it would use.
 *
 * @param recentCreations replicas placed there recently, weighted by age, which predicts write load
 * @param leases the number of chunks for which it is primary
 * @param load the server's replica bytes divided by its capacity
 * @param streams the number of its replicas that are being written
 * @param distance from the writer, as in {@link Locality}
 * @param slow whether it is much slower than the other servers
 */
public record Candidate(
    ServerId server,
    String rack,
    DiskId disk,
    long freeBytes,
    long totalBytes,
    int recentCreations,
    int leases,
    double load,
    int streams,
    int distance,
    boolean slow) {

  public Candidate withDistance(int other) {
    return new Candidate(
        server,
        rack,
        disk,
        freeBytes,
        totalBytes,
        recentCreations,
        leases,
        load,
        streams,
        other,
        slow);
  }
}
