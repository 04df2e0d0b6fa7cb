package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Optional;

/** An input to {@link SessionCore}. */
public sealed interface SessionEvent {
  /** All replicas are loaded and the server listens on these endpoints, so it can register. */
  record Start(Endpoints endpoints, List<Heartbeat.DiskReport> disks) implements SessionEvent {}

  /** Replicas changed without individual updates, so the master needs a new full report. */
  record InventoryChanged() implements SessionEvent {}

  /** A disk is back in service. The master takes replicas back only from a new session. */
  record DiskReturned() implements SessionEvent {}

  /** The new incarnation is durable. The nonce is newly generated. */
  record IncarnationRaised(long incarnation, long nonce, Lineage lineage) implements SessionEvent {}

  /** The incarnation or the term could not be stored. */
  record NotStored(String why) implements SessionEvent {}

  /** A term is durable. */
  record TermStored(long term) implements SessionEvent {}

  /** The master accepted this registration attempt. */
  record Registered(long attempt, Registration.Response response) implements SessionEvent {}

  /** A registration attempt was refused, or its outcome is unknown. */
  record RegistrationFailed(
      long attempt, ErrorCode code, Optional<ServerAddress> leader, String why)
      implements SessionEvent {
    /** Translates the exception of a registration call. */
    public static RegistrationFailed of(long attempt, Throwable failure) {
      Throwable cause = Causes.unwrap(failure);
      if (!(cause instanceof LeaseFsException error)) {
        return new RegistrationFailed(
            attempt, ErrorCode.INTERNAL, Optional.empty(), String.valueOf(cause));
      }
      return new RegistrationFailed(
          attempt, error.code(), leaderHint(error), String.valueOf(error.getMessage()));
    }

    private static Optional<ServerAddress> leaderHint(LeaseFsException error) {
      String hint = error.hint();
      if (error.code() != ErrorCode.NOT_LEADER || hint == null) {
        return Optional.empty();
      }
      try {
        return Optional.of(ServerAddress.parse(hint));
      } catch (LeaseFsException e) {
        // The hint is free text, not an address.
        return Optional.empty();
      }
    }
  }

  /** A heartbeat response arrived on this connection. */
  record Answered(long connection, Heartbeat.Response response) implements SessionEvent {}

  /** The connection was closed or failed. */
  record Broken(long connection, String why) implements SessionEvent {}

  /** The timer fired. Spurious wake-ups are allowed. */
  record Woken() implements SessionEvent {}

  /** An update to send to the master. */
  record Told(HeartbeatUpdate news) implements SessionEvent {}

  /** The state of the disks, for the next heartbeat. */
  record Disks(List<Heartbeat.DiskReport> disks) implements SessionEvent {}

  /** Releases all leases and ends the session. Posted once no mutations are pending. */
  record Stop() implements SessionEvent {}
}
