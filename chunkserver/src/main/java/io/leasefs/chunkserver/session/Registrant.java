package io.leasefs.chunkserver.session;

import io.leasefs.common.api.Registration;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Lineage;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;

/** The registration state of this server: its cluster, its incarnation and the current attempt. */
final class Registrant {
  private static final long MAX_INCARNATION_STEP = 1L << 20;

  private final SessionCore.Identity identity;
  private Endpoints endpoints = Endpoints.of(new ServerAddress("unknown", 0));
  private String clusterId;
  private SessionId session = new SessionId(0);
  private long incarnation;
  private long incarnationStep = 1;
  private Lineage lineage = Lineage.UNKNOWN;
  private long attempt;
  private long firstAttemptOfIncarnation;

  /**
   * A random number that distinguishes this process from another with the same incarnation; 0 until
   * the new incarnation is on disk.
   */
  private long nonce;

  /** The master has rejected the disk as an old image and has not accepted it since. */
  private boolean restoring;

  Registrant(SessionCore.Identity identity, String clusterId) {
    this.identity = identity;
    this.clusterId = clusterId;
  }

  void listensAt(Endpoints listening) {
    endpoints = listening;
  }

  /** Abandons the current session, and returns the action that stores a higher incarnation. */
  SessionAction raiseIncarnation() {
    nonce = 0;
    firstAttemptOfIncarnation = attempt + 1;
    session = new SessionId(0);
    return new SessionAction.RaiseIncarnation(incarnationStep, restoring && !lineage.restored());
  }

  void incarnationRaised(SessionEvent.IncarnationRaised raised) {
    incarnation = raised.incarnation();
    nonce = raised.nonce();
    lineage = restoring ? raised.lineage().asRestored() : raised.lineage();
  }

  /**
   * Doubles the step by which the incarnation is raised. A replaced disk starts at zero and must
   * overtake the number that the master has logged.
   */
  void incarnationTooLow() {
    incarnationStep = Math.min(2 * incarnationStep, MAX_INCARNATION_STEP);
  }

  /**
   * Returns whether the operator allows starting from an old image of the disk, and if so begins
   * that.
   */
  boolean restore() {
    restoring = identity.acceptsOldImage();
    return restoring;
  }

  SessionAction register(ServerAddress master, LogPosition log) {
    return new SessionAction.Register(
        ++attempt,
        master,
        new Registration.Request(
            clusterId,
            identity.server(),
            endpoints,
            identity.rack(),
            incarnation,
            nonce,
            lineage,
            identity.bootId(),
            identity.disks(),
            log.term(),
            log.ordinal(),
            Release.CURRENT));
  }

  /**
   * Whether to accept an answer to this attempt. Any attempt of this incarnation counts, because an
   * overloaded master answers all of them late.
   */
  boolean awaits(long answeredAttempt) {
    return !isRegistered() && answeredAttempt >= firstAttemptOfIncarnation;
  }

  void accepted(Registration.Response response) {
    clusterId = response.clusterId();
    session = response.session();
    restoring = false;
    incarnationStep = 1;
  }

  boolean hasIncarnation() {
    return nonce != 0;
  }

  boolean isRegistered() {
    return session.value() != 0;
  }

  ServerId server() {
    return identity.server();
  }

  long attempt() {
    return attempt;
  }

  String clusterId() {
    return clusterId;
  }

  SessionId session() {
    return session;
  }

  long incarnation() {
    return incarnation;
  }
}
