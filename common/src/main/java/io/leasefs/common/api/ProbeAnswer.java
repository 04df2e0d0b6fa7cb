package io.leasefs.common.api;

/** What a live chunkserver answers to {@link ChunkApi#probe}. */
public enum ProbeAnswer {
  /** Its disks complete their work, however slowly. */
  WORKING,
  /** Each of its disks has work and completes nothing. */
  DISK_STALLED,
  /** A request's disk may be stalled: only some are, or the probe was refused. */
  UNKNOWN
}
