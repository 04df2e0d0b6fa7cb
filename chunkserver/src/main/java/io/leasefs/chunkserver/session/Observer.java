package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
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
    return new Connection(masters.connect(master), probes);
  }

  private record Connection(ClusterApi master, PeerProbes probes) implements ClusterApi {
    @Override
    public CompletableFuture<Registration.Response> register(Registration.Request request) {
      return master.register(request);
    }

    @Override
    public CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
      return master.permit(acknowledgement);
    }

    @Override
    public CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
      return master.findReservation(chunk);
    }

    @Override
    public CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
        ChunkHandle chunk, ServerId server) {
      return master.reconstruction(chunk, server);
    }

    @Override
    public HeartbeatStream heartbeat(
        Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
      HeartbeatStream stream =
          master.heartbeat(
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
  }
}
