package io.leasefs.master.service;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.security.TokenSigner;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Adds the token keys to the responses for registered chunkservers. */
public record KeySender(ClusterApi master, TokenSigner signer) implements ClusterApi {
  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    return master.register(request).thenApply(response -> response.withTokenKeys(signer.keys()));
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
    return master.heartbeat(response -> responses.accept(addKeys(response)), broken);
  }

  private Heartbeat.Response addKeys(Heartbeat.Response response) {
    return switch (response.status()) {
      case OK, NEED_FULL_REPORT -> response.withTokenKeys(signer.keys());
      case NOT_LEADER, UNKNOWN_SESSION, STALE_INCARNATION, WRONG_CLUSTER -> response;
    };
  }
}
