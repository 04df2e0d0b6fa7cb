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
 * first registers, and then from whichever master answers. It never goes back to an older list, but
 * offers its own to such a master, which may have been restored from a backup. Thread-safe.
 */
public final class RevocationUpdater {
  private static final long INTERVAL_NANOS = 250_000_000;

  private final AccessControl access;
  private final Clock clock;
  private final Consumer<RevocationList> store;

  // Guarded by this.
  private RevocationList held;
  private boolean answered;
  private long nextNanos = Long.MIN_VALUE;

  /**
   * Starts from the stored list, and gives each newer one to {@code store}, which must not block.
   */
  public RevocationUpdater(
      AccessControl access, Clock clock, RevocationList stored, Consumer<RevocationList> store) {
    this.access = access;
    this.clock = clock;
    this.held = stored;
    this.store = store;
  }

  /** Wraps the connection to one master so that it also fetches the list. */
  public ClusterApi attach(ClusterApi master, IdentityApi identities) {
    return new ForwardingClusterApi(master) {
      @Override
      public CompletableFuture<Registration.Response> register(Registration.Request request) {
        boolean first = !hasList();
        CompletableFuture<Void> fetched = fetch(identities);
        return first ? fetched.thenCompose(_ -> super.register(request)) : super.register(request);
      }

      @Override
      public HeartbeatStream heartbeat(
          Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
        return super.heartbeat(
            response -> {
              responses.accept(response);
              if (isDue()) {
                var _ = fetch(identities); // After a failure, a later heartbeat tries again.
              }
            },
            broken);
      }
    };
  }

  private synchronized boolean hasList() {
    return answered;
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
    RevocationList own = held;
    return identities
        .revoked(own.version())
        .thenAccept(list -> {
          received(list);
          if (list.version() < own.version()) {
            var _ = identities.offer(own); // After a failure, the next fetch tries again.
          }
        });
  }

  private synchronized void received(RevocationList list) {
    boolean newer = list.version() > held.version();
    if (newer) {
      held = list;
      store.accept(list);
    }
    if (newer || !answered) {
      access.setRevoked(held.names());
    }
    answered = true;
  }
}
