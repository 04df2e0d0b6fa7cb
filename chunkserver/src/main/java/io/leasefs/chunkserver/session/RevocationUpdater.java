package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.IdentityApi;
import io.leasefs.common.api.IdentityApi.RevocationList;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.server.security.AccessControl;
import java.util.Optional;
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
    return new ClusterApi() {
      @Override
      public CompletableFuture<Registration.Response> register(Registration.Request request) {
        return hasList()
            ? master.register(request)
            : fetch(identities).thenCompose(_ -> master.register(request));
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
