package io.leasefs.master.state.session;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.SessionId;
import java.util.Optional;

/**
 * A client whose results are kept.
 *
 * @param session its live session
 * @param endedAt the ordinal at which its newest session ended; 0 while the session is alive
 * @param endedMillis the wall time of that entry, for display
 */
public record ClientEntry(
    ClientId client, Optional<SessionId> session, long endedAt, long endedMillis) {}
