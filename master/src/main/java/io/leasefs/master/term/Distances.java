package io.leasefs.master.term;

import io.leasefs.common.model.Locality;
import io.leasefs.master.state.session.ServerEntry;
import java.util.Collection;
import java.util.List;
import java.util.Optional;

/** How far the chunkservers are from a client. */
public final class Distances {
  private final Locality client;

  Distances(Locality client, HostIndex hosts) {
    this.client = hosts.rackOf(client).map(client::withRack).orElse(client);
  }

  /** The rack of the chunkservers on the client's host, unless there are none or they disagree. */
  public static Optional<String> rackOfHost(Locality client, Collection<ServerEntry> servers) {
    List<String> racks =
        servers.stream()
            .filter(server -> distance(client, server) == Locality.SAME_HOST)
            .map(ServerEntry::rack)
            .distinct()
            .toList();
    return racks.size() == 1 ? Optional.of(racks.getFirst()) : Optional.empty();
  }

  /** The client's rack; empty if it is unknown. */
  String rack() {
    return client.rack();
  }

  int to(ServerEntry server) {
    return distance(client, server);
  }

  private static int distance(Locality client, ServerEntry server) {
    return Math.min(
        client.distance(server.endpoints().internal(), server.rack()),
        client.distance(server.endpoints().external(), server.rack()));
  }
}
