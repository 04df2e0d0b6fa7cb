package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Passes every call on to a master. A subclass overrides the calls that it adds something to. */
public abstract class ForwardingClusterApi implements ClusterApi {
  private final ClusterApi master;

  protected ForwardingClusterApi(ClusterApi master) {
    this.master = master;
  }

  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    return master.register(request);
  }

  @Override
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    return master.heartbeat(responses, broken);
  }

  @Override
  public CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
      ChunkHandle chunk, ServerId server) {
    return master.reconstruction(chunk, server);
  }

  @Override
  public CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
    return master.findReservation(chunk);
  }

  @Override
  public CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
    return master.permit(acknowledgement);
  }
}
