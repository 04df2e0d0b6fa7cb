package io.leasefs.master.state.session;

import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.List;
import java.util.Optional;

/**
 * A chunkserver, as last registered.
 *
 * @param session this incarnation's session, unless it has ended
 * @param draining whether an operator is draining it
 */
public record ServerEntry(
    ServerId server,
    Endpoints endpoints,
    String rack,
    long incarnation,
    long nonce,
    String bootId,
    List<DiskId> disks,
    Optional<SessionId> session,
    boolean draining,
    long registeredMillis) {
  public ServerEntry {
    disks = List.copyOf(disks);
  }

  public ServerEntry withSession(Optional<SessionId> newSession) {
    return copy(newSession, draining);
  }

  public ServerEntry withDraining(boolean newDraining) {
    return copy(session, newDraining);
  }

  private ServerEntry copy(Optional<SessionId> session, boolean draining) {
    return new ServerEntry(
        server,
        endpoints,
        rack,
        incarnation,
        nonce,
        bootId,
        disks,
        session,
        draining,
        registeredMillis);
  }
}
