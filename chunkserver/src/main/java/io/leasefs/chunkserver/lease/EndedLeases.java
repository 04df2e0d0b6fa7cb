package io.leasefs.chunkserver.lease;

import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.LeaseGrant;
import java.util.LinkedHashMap;

/**
 * The leases that this server has given up and must never accept again. The most recent ones are
 * kept by name. Older ones are covered by a floor on the token, which is a log ordinal; the floor
 * may also refuse a very old grant that was never given up, which is safe.
 */
final class EndedLeases {
  static final int CAPACITY = 8192;

  private record Ended(long version, long tokenAtMost) {}

  private final LinkedHashMap<ChunkHandle, Ended> recent = new LinkedHashMap<>();
  private long highestOrdinal;
  private long tokenFloor = -1;

  /** Records an ordinal. No lease seen so far has a token above the highest ordinal seen. */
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
