package io.leasefs.chunkserver.lease;

import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.LeaseGrant;
import java.util.LinkedHashMap;

/**
 * The leases that this server has given up and must never accept again. The most recent ones are
 * kept by chunk and version. For older ones only an upper bound on their tokens is kept, and any
 * grant up to that token is refused. That may also refuse a very old grant that was never given up,
 * which is safe.
 */
final class EndedLeases {
  static final int CAPACITY = 8192;

  private record Ended(long version, long tokenAtMost) {}

  private final LinkedHashMap<ChunkHandle, Ended> recent = new LinkedHashMap<>();
  private long highestOrdinal;
  private long tokenFloor = -1;

  /**
   * Records a position (ordinal) in the master's log. Lease tokens are such positions, so the
   * highest one seen bounds the token of every lease so far.
   */
  void sawOrdinal(long ordinal) {
    highestOrdinal = Math.max(highestOrdinal, ordinal);
  }

  void add(LeaseName lease) {
    long version = Math.max(lease.version(), version(lease.chunk()));
    recent.putLast(lease.chunk(), new Ended(version, highestOrdinal));
    if (recent.size() > CAPACITY) {
      tokenFloor = recent.pollFirstEntry().getValue().tokenAtMost;
    }
  }

  /** The highest remembered version of the chunk that was given up, or 0. */
  long version(ChunkHandle chunk) {
    Ended ended = recent.get(chunk);
    return ended == null ? 0 : ended.version;
  }

  boolean mayHaveForgotten(LeaseGrant grant) {
    return grant.token() <= tokenFloor;
  }
}
