package io.leasefs.chunkserver.fault;

import io.leasefs.chunkserver.session.ClusterConnector;
import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Injects partitions and delays into the connections to the masters. */
public final class FaultyMasters implements ClusterConnector {
  private final ClusterConnector inner;
  private final FaultyNetwork network;
  private final Faults faults;

  public FaultyMasters(ClusterConnector inner, FaultyNetwork network) {
    this.inner = inner;
    this.network = network;
    this.faults = network.faults();
  }

  @Override
  public ClusterApi connect(ServerAddress master) {
    return new FaultyMaster(inner.connect(master));
  }

  private final class FaultyMaster implements ClusterApi {
    private final ClusterApi master;

    FaultyMaster(ClusterApi master) {
      this.master = master;
    }

    @Override
    public CompletableFuture<Registration.Response> register(Registration.Request request) {
      return call(() -> master.register(request));
    }

    private <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> request) {
      if (faults.dropsTo(Faults.MASTER)) {
        return network.unanswered(Faults.MASTER);
      }
      return network
          .later(faults.delayToNanos(Faults.MASTER), request)
          .thenCompose(response ->
              network.later(
                  faults.delayFromNanos(Faults.MASTER),
                  () ->
                      faults.dropsFrom(Faults.MASTER)
                          ? network.unanswered(Faults.MASTER)
                          : CompletableFuture.completedFuture(response)));
    }

    @Override
    public CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
      return call(() -> master.permit(acknowledgement));
    }

    @Override
    public CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
      return call(() -> master.findReservation(chunk));
    }

    @Override
    public CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
        ChunkHandle chunk, ServerId server) {
      return call(() -> master.reconstruction(chunk, server));
    }

    @Override
    public HeartbeatStream heartbeat(
        Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
      FaultyStream link = network.link(() -> Faults.MASTER, broken);
      HeartbeatStream stream =
          master.heartbeat(
              response -> link.receive(0, () -> responses.accept(response)),
              why -> {
                if (link.end()) {
                  broken.accept(why);
                }
              });
      return new HeartbeatStream() {
        @Override
        public void send(Heartbeat.Request request) {
          link.send(0, () -> stream.send(request));
        }

        @Override
        public void close() {
          boolean _ = link.end();
          stream.close();
        }
      };
    }
  }
}
