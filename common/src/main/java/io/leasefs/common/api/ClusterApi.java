package io.leasefs.common.api;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/** The master's interface for chunkservers. */
public interface ClusterApi {
  /**
   * Registers an incarnation. WRONG_CLUSTER, OLD_IMAGE and NAME_IN_USE are permanent failures. It
   * also fails with BUSY while another process may be running under this name, with UNKNOWN_SESSION
   * if a higher incarnation is required, and with NOT_LEADER or UNREACHABLE.
   */
  CompletableFuture<Registration.Response> register(Registration.Request request);

  /**
   * Opens the heartbeat stream. Responses are delivered one at a time, and {@code broken} is called
   * once when the stream ends for any reason.
   */
  HeartbeatStream heartbeat(Consumer<Heartbeat.Response> responses, Consumer<String> broken);

  /**
   * How this server can compute a chunk that it cannot read. Empty if the chunk is not coded, has
   * lost too many members, or should be read from another server.
   */
  CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
      ChunkHandle chunk, ServerId server);

  /**
   * The active reservation of a handle, with internal addresses. Fails with NOT_FOUND without one.
   */
  CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk);

  /**
   * For how many nanoseconds from this call the site leases let the server send such a success. The
   * answer is 0 if it must not.
   */
  CompletableFuture<Long> permit(Acknowledgement acknowledgement);

  /** The server's side of an open stream. */
  interface HeartbeatStream {
    /** Sends without blocking. The request is dropped if the stream is broken. */
    void send(Heartbeat.Request request);

    void close();
  }
}
