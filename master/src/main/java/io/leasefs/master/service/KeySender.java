package io.leasefs.master.service;

import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.ForwardingClusterApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.server.security.TokenSigner;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Adds the token keys to the responses for registered chunkservers. */
public final class KeySender extends ForwardingClusterApi {
  private final TokenSigner signer;

  public KeySender(ClusterApi master, TokenSigner signer) {
    super(master);
    this.signer = signer;
  }

  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    return super.register(request).thenApply(response -> response.withTokenKeys(signer.keys()));
  }

  @Override
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    return super.heartbeat(response -> responses.accept(addKeys(response)), broken);
  }

  private Heartbeat.Response addKeys(Heartbeat.Response response) {
    return switch (response.status()) {
      case OK, NEED_FULL_REPORT -> response.withTokenKeys(signer.keys());
      case NOT_LEADER, UNKNOWN_SESSION, STALE_INCARNATION, WRONG_CLUSTER -> response;
    };
  }
}
