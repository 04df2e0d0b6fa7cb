package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.ForwardingClusterApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/** Adds a chunkserver's {@link Heartbeat.Observations} to the heartbeats that it sends. */
public final class Observer implements ClusterConnector {
  private final ClusterConnector masters;
  private final PeerProbes probes;

  /** The executor starts the probes, so that opening a connection delays no heartbeat. */
  public Observer(
      ServerId self,
      ClusterConnector masters,
      PeerConnector peers,
      Clock clock,
      Executor executor) {
    this.masters = masters;
    this.probes = new PeerProbes(self, peers, clock, executor);
  }

  @Override
  public ClusterApi connect(ServerAddress master) {
    return new ForwardingClusterApi(masters.connect(master)) {

      @Override
      public HeartbeatStream heartbeat(
          Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
        HeartbeatStream stream =
            super.heartbeat(
                responses.andThen(response -> probes.setTargets(response.probeTargets())), broken);
        return new HeartbeatStream() {
          @Override
          public void send(Heartbeat.Request request) {
            stream.send(request.withObservations(probes.observe()));
          }

          @Override
          public void close() {
            stream.close();
          }
        };
      }
    };
  }
}
