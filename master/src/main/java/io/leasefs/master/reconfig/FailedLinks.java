package io.leasefs.master.reconfig;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.ChainOrder;
import java.util.LinkedHashMap;
import java.util.SequencedMap;

/**
 * The connections between replicas that have failed recently. They are kept per chunk, so that one
 * slow write does not rearrange the chains of all other chunks on those servers.
 *
 * <p>A failure is remembered for 60 s, or until the connection works in a recovery. The next chain
 * avoids these connections. The lease moves if another primary allows a longer chain, and a member
 * that fits nowhere in the chain is left out.
 */
final class FailedLinks {
  static final long RETENTION_NANOS = 60_000_000_000L;
  static final int CAPACITY = 65_536;

  private record Link(ChunkHandle chunk, ServerId from, ServerId to) {}

  /** Oldest first. */
  private final SequencedMap<Link, Long> failedAt = new LinkedHashMap<>();

  void failed(ChunkHandle chunk, ServerId from, ServerId to, long now) {
    failedAt.putLast(new Link(chunk, from, to), now);
    if (failedAt.size() > CAPACITY) {
      failedAt.pollFirstEntry();
    }
  }

  void worked(ChunkHandle chunk, ServerId from, ServerId to) {
    failedAt.remove(new Link(chunk, from, to));
  }

  void expire(long now) {
    while (!failedAt.isEmpty() && now - failedAt.firstEntry().getValue() >= RETENTION_NANOS) {
      failedAt.pollFirstEntry();
    }
  }

  /** A live view of this chunk's links. */
  ChainOrder.Links of(ChunkHandle chunk) {
    return (from, to) -> failedAt.containsKey(new Link(chunk, from, to));
  }
}
