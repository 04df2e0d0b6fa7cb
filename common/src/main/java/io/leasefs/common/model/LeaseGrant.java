package io.leasefs.common.model;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;

/**
 * The right to be a chunk's primary at one version, attached to the session it is sent to.
 *
 * @param spec the chunk
 * @param token fencing token, constant while this primary holds the lease
 * @param configuration version, members in chain order (holder first), serial of the version start
 * @param peers where the members listen (internal addresses)
 * @param fenceFloor the file's fencing token when the grant was sent; 0 if it has none
 * @param fixedLength the length that the chunk must be trimmed to and keep; 0 if it may grow
 */
public record LeaseGrant(
    ChunkSpec spec,
    long token,
    Configuration configuration,
    Map<ServerId, ServerAddress> peers,
    long fenceFloor,
    long fixedLength) {
  public LeaseGrant {
    peers = Collections.unmodifiableMap(new TreeMap<>(peers));
  }

  public ChunkHandle handle() {
    return spec.handle();
  }

  public long version() {
    return configuration.version();
  }
}
