package io.leasefs.master.state.session;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.Optional;

/**
 * A server or client session that has not ended in the log.
 *
 * @param ttlNanos fixed when the session is created
 * @param incarnation the server's incarnation; 0 for a client
 */
public record SessionEntry(
    SessionId session,
    long ttlNanos,
    Optional<ServerId> server,
    long incarnation,
    Optional<ClientId> client) {
  public boolean isServer() {
    return server.isPresent();
  }
}
