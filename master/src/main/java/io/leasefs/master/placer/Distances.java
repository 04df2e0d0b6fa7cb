package io.leasefs.master.placer;

import io.leasefs.common.model.Locality;
import io.leasefs.master.state.session.HostIndex;
import io.leasefs.master.state.session.ServerEntry;

/** How far the chunkservers are from a client. */
final class Distances {
  private final Locality client;

  Distances(Locality client, HostIndex hosts) {
    this.client = hosts.rackOf(client).map(client::withRack).orElse(client);
  }

  /** The client's rack; empty if it is unknown. */
  String rack() {
    return client.rack();
  }

  int to(ServerEntry server) {
    return Math.min(
        client.distance(server.endpoints().internal(), server.rack()),
        client.distance(server.endpoints().external(), server.rack()));
  }
}
