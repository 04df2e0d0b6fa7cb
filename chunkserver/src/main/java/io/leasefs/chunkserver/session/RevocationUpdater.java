package io.leasefs.chunkserver.session;

import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.ForwardingClusterApi;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.IdentityApi.RevocationList;
import io.leasefs.common.api.Registration;
import io.leasefs.common.edge.Clock;
import io.leasefs.server.security.AccessControl;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Keeps a chunkserver's list of revoked identities current. It fetches the list before the server
 * first registers, and then from whichever master answers heartbeats as the leader. Thread-safe.
 */
public final class RevocationUpdater {
  private static final long INTERVAL_NANOS = 250_000_000;

  private final AccessControl access;
  private final Clock clock;

  // Guarded by this.
  private long version;
  private long requests;
  private long newestAnswered;
  private long nextNanos = Long.MIN_VALUE;

  public RevocationUpdater(AccessControl access, Clock clock) {
    this.access = access;
    this.clock = clock;
  }

  /** Wraps the connection to one master so that it also fetches the list. */
  public ClusterApi attach(ClusterApi master, IdentityApi identities) {
    return new ForwardingClusterApi(master) {
      @Override
      public CompletableFuture<Registration.Response> register(Registration.Request request) {
        return hasList()
            ? super.register(request)
            : fetch(identities).thenCompose(_ -> super.register(request));
      }

      @Override
      public HeartbeatStream heartbeat(
          Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
        return super.heartbeat(
            response -> {
              responses.accept(response);
              if (response.ttlNanos() > 0 && isDue()) {
                var _ = fetch(identities); // After a failure, a later heartbeat tries again.
              }
            },
            broken);
      }
    };
  }

  private synchronized boolean hasList() {
    return newestAnswered > 0;
  }

  private synchronized boolean isDue() {
    long now = clock.nanos();
    if (now < nextNanos) {
      return false;
    }
    nextNanos = now + INTERVAL_NANOS;
    return true;
  }

  private synchronized CompletableFuture<Void> fetch(IdentityApi identities) {
    long request = ++requests;
    long known = version;
    return identities.revoked(known).thenAccept(list -> received(request, known, list));
  }

  private synchronized void received(long request, long known, RevocationList list) {
    if (request < newestAnswered) {
      return;
    }
    if (list.version() != known || !hasList()) {
      version = list.version();
      access.setRevoked(list.names());
    }
    newestAnswered = request;
  }
}
