package io.leasefs.common.model;

import static io.leasefs.common.error.LeaseFsException.invalid;

/**
 * Which chunks below a directory are erasure coded.
 *
 * @param afterMillis how long a file must be unchanged
 * @param minChunkBytes shorter chunks stay replicated
 */
public record ErasurePolicy(ErasureScheme scheme, long afterMillis, long minChunkBytes) {
  private static final long LARGEST_PACKED_BYTES = 256 << 10;

  public ErasurePolicy {
    if (afterMillis < 0 || minChunkBytes < 1) {
      throw invalid("an erasure coding policy needs an age of at least 0 and a size of at least 1");
    }
  }

  /** A policy that leaves packed small files replicated. */
  public ErasurePolicy(ErasureScheme scheme, long afterMillis) {
    this(scheme, afterMillis, LARGEST_PACKED_BYTES + 1);
  }
}
