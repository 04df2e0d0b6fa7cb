package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.ServerAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionException;

/** What happens to a server's session. */
public sealed interface SessionEvent {
  /** All replicas have been read from the disks, and the server is reached there: register. */
  record Start(Endpoints endpoints, List<Heartbeat.DiskReport> disks) implements SessionEvent {}

  /** Replicas have changed without news, so the master needs a new full report. */
  record InventoryChanged() implements SessionEvent {}

  /** The raised incarnation is fsynced; the nonce is fresh. */
  record IncarnationRaised(long incarnation, long nonce, Lineage lineage) implements SessionEvent {}

  /** The incarnation, or the term, could not be stored. */
  record NotStored(String why) implements SessionEvent {}

  /** A term is fsynced. */
  record TermStored(long term) implements SessionEvent {}

  /** The master took the registration of this attempt. */
  record Registered(long attempt, Registration.Response response) implements SessionEvent {}

  /** It did not, or nobody knows. */
  record RegistrationFailed(
      long attempt, ErrorCode code, Optional<ServerAddress> leader, String why)
      implements SessionEvent {
    /** Translates the exception of a registration call. */
    public static RegistrationFailed of(long attempt, Throwable failure) {
      Throwable cause =
          failure instanceof CompletionException && failure.getCause() != null
              ? failure.getCause()
              : failure;
      if (!(cause instanceof LeaseFsException told)) {
        return new RegistrationFailed(
            attempt, ErrorCode.INTERNAL, Optional.empty(), String.valueOf(cause));
      }
      return new RegistrationFailed(
          attempt, told.code(), leaderHint(told), String.valueOf(told.getMessage()));
    }

    private static Optional<ServerAddress> leaderHint(LeaseFsException told) {
      String hint = told.hint();
      if (told.code() != ErrorCode.NOT_LEADER || hint == null) {
        return Optional.empty();
      }
      try {
        return Optional.of(ServerAddress.parse(hint));
      } catch (LeaseFsException e) {
        // A hint for people: it names nobody.
        return Optional.empty();
      }
    }
  }

  /** A heartbeat's response came on this connection. */
  record Answered(long connection, Heartbeat.Response response) implements SessionEvent {}

  /** The connection is over. */
  record Broken(long connection, String why) implements SessionEvent {}

  /** The time asked for has come, or some other. */
  record Woken() implements SessionEvent {}

  /** Something that the master has to learn. */
  record Told(News news) implements SessionEvent {}

  /** State of the disks, for the next request. */
  record Disks(List<Heartbeat.DiskReport> disks) implements SessionEvent {}

  /** Nothing is pending any more: give all leases back and end. */
  record Stop() implements SessionEvent {}
}
