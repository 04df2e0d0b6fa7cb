package io.leasefs.master.placement;

import io.leasefs.common.model.ServerId;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A set of servers to draw from at random, as a whole or by rack. Changes invalidate its lists. */
final class ServerPool {
  private final RandomSet<ServerId> servers = new RandomSet<>();
  private final RandomSet<String> racks = new RandomSet<>();
  private final Map<String, RandomSet<ServerId>> byRack = new HashMap<>();
  private final Map<ServerId, String> rackOfServer = new HashMap<>();

  void add(ServerId server, String rack) {
    if (!rack.equals(rackOfServer.get(server))) {
      remove(server);
      rackOfServer.put(server, rack);
      servers.add(server);
      racks.add(rack);
      byRack.computeIfAbsent(rack, _ -> new RandomSet<>()).add(server);
    }
  }

  void remove(ServerId server) {
    String rack = rackOfServer.remove(server);
    if (rack != null) {
      servers.remove(server);
      RandomSet<ServerId> others = Objects.requireNonNull(byRack.get(rack));
      others.remove(server);
      if (others.isEmpty()) {
        byRack.remove(rack);
        racks.remove(rack);
      }
    }
  }

  List<ServerId> servers(long salt) {
    return servers.shuffled(salt);
  }

  List<String> racks(long salt) {
    return racks.shuffled(salt);
  }

  List<ServerId> onRack(String rack, long salt) {
    RandomSet<ServerId> members = byRack.get(rack);
    return members == null ? List.of() : members.shuffled(salt);
  }
}
