package io.leasefs.master.state;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.SessionId;

/** A client that may hold cache leases. Only the leader that opened the session knows which. */
public record CacheSessionEntry(SessionId session, ClientId client, String name, long ttlNanos) {}
