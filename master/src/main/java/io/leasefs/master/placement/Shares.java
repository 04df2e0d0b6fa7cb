package io.leasefs.master.placement;

import io.leasefs.common.model.ServerId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Divides the replica bytes among servers so that their disks end up equally full. Pure. */
public final class Shares {
  /** The space of one server; its capacity is above zero. */
  public record Space(ServerId server, long capacityBytes, long freeBytes, long replicaBytes) {
    /** Replicas with holes or shared blocks can be longer than all that their disks hold. */
    long storedBytes() {
      return Math.clamp(capacityBytes - freeBytes, 0, Math.max(0, replicaBytes));
    }

    double otherUse() {
      return (double) (capacityBytes - freeBytes - storedBytes()) / capacityBytes;
    }
  }

  private final Map<ServerId, Double> otherLoads = new HashMap<>();
  private final Map<ServerId, Long> savedBytes = new HashMap<>();
  private final double level;

  public Shares(List<Space> servers) {
    OtherFiles otherFiles = new OtherFiles(servers.stream().mapToDouble(Space::otherUse));
    servers.forEach(space -> otherLoads.put(space.server(), otherFiles.counted(space.otherUse())));
    servers.forEach(
        space -> savedBytes.put(space.server(), space.replicaBytes() - space.storedBytes()));
    level = level(servers);
  }

  /**
   * The part of a server's replica bytes that takes space. Moving replicas only because they are
   * long would turn their shared blocks into separate copies.
   */
  public long storedBytes(ServerId server, long replicaBytes) {
    return Math.max(0, replicaBytes - savedBytes.getOrDefault(server, 0L));
  }

  /** Whether these are the servers that were measured. */
  public boolean covers(List<ServerId> servers) {
    return otherLoads.keySet().equals(Set.copyOf(servers));
  }

  /**
   * The capacity to which a server's share is proportional. It is 1 for a server that other files
   * alone make fuller than the rest will be.
   */
  public long capacityBytes(ServerId server, long totalBytes) {
    double other = otherLoad(server);
    return other == 0 ? totalBytes : (long) Math.max(1, totalBytes * (1 - other / level));
  }

  /** The load that results from filling the emptiest servers first with all replica bytes. */
  private double level(List<Space> servers) {
    double bytes = servers.stream().mapToDouble(Space::storedBytes).sum();
    double capacity = 0;
    Comparator<Space> emptiestFirst = Comparator.comparingDouble(one -> otherLoad(one.server()));
    for (Space space : servers.stream().sorted(emptiestFirst).toList()) {
      double other = otherLoad(space.server());
      if (other * capacity > bytes) {
        break;
      }
      bytes += other * space.capacityBytes();
      capacity += space.capacityBytes();
    }
    return bytes / Math.max(1, capacity);
  }

  private double otherLoad(ServerId server) {
    return otherLoads.getOrDefault(server, 0.0);
  }
}
