package io.leasefs.chunkserver.session;

import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.ForwardingClusterApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.server.security.TokenVerifier;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** Passes the token keys in a master's responses to the verifier, before the session sees them. */
public final class KeyReceiver extends ForwardingClusterApi {
  private final TokenVerifier verifier;

  public KeyReceiver(ClusterApi master, TokenVerifier verifier) {
    super(master);
    this.verifier = verifier;
  }

  @Override
  public CompletableFuture<Registration.Response> register(Registration.Request request) {
    return super.register(request)
        .thenApply(response -> {
          verifier.accept(response.tokenKeys());
          return response;
        });
  }

  @Override
  public HeartbeatStream heartbeat(
      Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
    return super.heartbeat(
        response -> {
          verifier.accept(response.tokenKeys());
          responses.accept(response);
        },
        broken);
  }
}
