package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.security.TokenVerifier;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Passes the token keys in a master's responses to the verifier, before the session sees them. */
public record KeyReceiver(ClusterApi master, TokenVerifier verifier) implements ClusterApi {
  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    CompletableFuture<Registration.Response> result = new CompletableFuture<>();
    var _ =
        master
            .register(request)
            .whenComplete(
                (response, failure) -> {
                  if (failure != null) {
                    result.completeExceptionally(failure);
                  } else {
                    verifier.accept(response.tokenKeys());
                    result.complete(response);
                  }
                });
    return result;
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
    return master.heartbeat(
        response -> {
          verifier.accept(response.tokenKeys());
          responses.accept(response);
        },
        broken);
  }
}
