package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.lease.LeaseValidity;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Registration;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.util.List;

/**
 * An effect that the session's state machine, {@link SessionCore}, asks its caller to perform.
 * Actions run in list order.
 */
public sealed interface SessionAction {
  /**
   * Durably increases the incarnation, then posts {@link SessionEvent.IncarnationRaised} with a new
   * nonce.
   *
   * @param restoring whether the disk is an old image, whose open replicas must first be marked as
   *     failed
   */
  record RaiseIncarnation(long by, boolean restoring) implements SessionAction {}

  /** Durably stores the highest term seen, then posts {@link SessionEvent.TermStored}. */
  record StoreTerm(long term) implements SessionAction {}

  /**
   * Durably stores the highest ordinal seen. Nothing waits for this, because it only serves to
   * detect a master that was restored from an older log.
   */
  record StoreOrdinal(long ordinal) implements SessionAction {}

  /** Registers with this master, then posts the outcome with the attempt's number. */
  record Register(long attempt, ServerAddress master, Registration.Request request)
      implements SessionAction {}

  /** A session is established. The cluster id is stored permanently and the lease terms apply. */
  record Joined(String clusterId, SessionId session, LeaseTerms terms) implements SessionAction {}

  /** Opens a heartbeat stream, whose events carry the connection's number. */
  record Connect(long connection, ServerAddress master) implements SessionAction {}

  /** Closes a heartbeat stream. */
  record Disconnect(long connection) implements SessionAction {}

  /** Sends a heartbeat on this connection. */
  record Send(long connection, Heartbeat.Request request) implements SessionAction {}

  /** A lease was granted. */
  record Granted(LeaseGrant grant, LeaseValidity lease, long leftNanos) implements SessionAction {}

  /** A lease ended before it expired. */
  record Over(Heartbeat.LeaseName lease, String why) implements SessionAction {}

  /** All held leases are valid for this long from now, unless they are ended early. */
  record Renewed(long leftNanos, int leases) implements SessionAction {}

  /**
   * All client sessions with ids below the watermark have ended, except those in {@code living}.
   */
  record SessionsDead(long watermark, List<SessionId> living) implements SessionAction {}

  /** Executes a command from the master for one of the replicas. */
  record Obey(Heartbeat.Command command) implements SessionAction {}

  /** Sets the wake-up timer to this time on the session's clock, replacing any earlier setting. */
  record WakeAt(long nanos) implements SessionAction {}

  /** The process was paused for this long. */
  record PauseSeen(long forNanos) implements SessionAction {}

  /** Logs a warning for the operator. */
  record Warn(String what) implements SessionAction {}

  /** The masters have refused this server permanently, so it stops retrying. */
  record GiveUp(ErrorCode code, String why, String hint) implements SessionAction {}

  /** All leases are released or left to expire, so the process may exit. */
  record Stopped(boolean givenBack) implements SessionAction {}
}
