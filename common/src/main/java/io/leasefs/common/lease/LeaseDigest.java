package io.leasefs.common.lease;

import io.leasefs.common.model.ChunkHandle;

/**
 * The digest of a set of leases, sent in every heartbeat. It is the sum of one hash per lease, so
 * it is independent of order and both sides can update it in constant time. The empty set has
 * digest 0. It detects accidental differences and is not cryptographic.
 */
public final class LeaseDigest {
  private LeaseDigest() {}

  /** The hash of one lease, which is added to the digest on grant and subtracted on removal. */
  public static long of(ChunkHandle chunk, long version, long token) {
    return mix(mix(mix(chunk.value() + 0x9E3779B97F4A7C15L) + version) + token);
  }

  /** The finalizer of SplitMix64: a bijection in which every input bit affects every output bit. */
  private static long mix(long value) {
    long z = value;
    z = (z ^ (z >>> 30)) * 0xBF58476D1CE4E5B9L;
    z = (z ^ (z >>> 27)) * 0x94D049BB133111EBL;
    return z ^ (z >>> 31);
  }
}
