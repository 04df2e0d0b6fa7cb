package io.leasefs.chunkserver.session;

import io.leasefs.chunkserver.lease.LeaseValidity;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.SessionId;
import java.util.List;

/** Receives the session's events. Called on the session's executor; must not block. */
public interface SessionListener {
  /** A session is established, with the cluster's lease terms. */
  void joined(String clusterId, SessionId session, LeaseTerms terms);

  void granted(LeaseGrant grant, LeaseValidity lease);

  void over(Heartbeat.LeaseName lease);

  void obey(Heartbeat.Command command);

  /**
   * All client sessions with ids below the watermark have ended, except those in {@code living}.
   */
  void sessionsDead(long watermark, List<SessionId> living);

  /** The masters have refused this server permanently. The exception is meant for the operator. */
  void refused(LeaseFsException why);

  /** The session has stopped. {@code givenBack} is whether the master acknowledged all releases. */
  void stopped(boolean givenBack);
}
