package io.leasefs.master.state;

import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.SessionId;
import java.util.Optional;

/**
 * A client that may hold cache leases. Only the leader that opened the session knows which.
 *
 * @param firstId the first of its reserved inode ids; present if its leases are delegations
 */
public record CacheSessionEntry(
    SessionId session, ClientId client, String name, long ttlNanos, Optional<FileId> firstId) {

  public boolean delegates() {
    return firstId.isPresent();
  }

  /** Whether this is the holder's id or that of one of its writers, which begin alike. */
  public boolean isOf(ClientId other) {
    return other.high() == client.high();
  }

  boolean hasId(FileId id) {
    long offset = firstId.map(first -> id.value() - first.value()).orElse(-1L);
    return offset >= 0 && offset < Delegating.IDS;
  }
}
