package io.leasefs.master.service;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.ClusterApi.HeartbeatStream;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.leader.ControlLoop;
import io.leasefs.master.term.StateReads;
import io.leasefs.server.security.TokenSigner;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The API for chunkservers. In secure mode, it adds the token keys to the responses for registered
 * chunkservers. Thread-safe and non-blocking.
 */
public final class ClusterService implements ClusterApi {
  private final ControlLoop loop;
  private final StateReads state;
  private final Optional<TokenSigner> signer;

  public ClusterService(ControlLoop loop, StateReads state, Optional<TokenSigner> signer) {
    this.loop = loop;
    this.state = state;
    this.signer = signer;
  }

  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    CompletableFuture<Registration.Response> reply = loop.register(request);
    return signer.isEmpty()
        ? reply
        : reply.thenApply(response -> response.withTokenKeys(signer.get().keys()));
  }

  /** Waits for a barrier, because a newer leader may have started or shortened a site lease. */
  @Override
  public CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
    return loop.later((leader, reply) ->
        leader.leaderCheck.answer(
            reply, () -> reply.complete(leader.sites.permitNanos(acknowledgement))));
  }

  @Override
  public CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
    return state.read(view -> ReservationReplies.forPeer(view, chunk));
  }

  @Override
  public CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
      ChunkHandle chunk, ServerId server) {
    return CompletableFuture.completedFuture(
        state.read(view -> view.stripes().forRead(chunk, server, loop.unreachable()::contains)));
  }

  @Override
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    return loop.heartbeat(response -> responses.accept(addKeys(response)), broken);
  }

  private Heartbeat.Response addKeys(Heartbeat.Response response) {
    return switch (response.status()) {
      case OK, NEED_FULL_REPORT ->
          signer.isEmpty() ? response : response.withTokenKeys(signer.get().keys());
      case NOT_LEADER, UNKNOWN_SESSION, STALE_INCARNATION, WRONG_CLUSTER -> response;
    };
  }
}
