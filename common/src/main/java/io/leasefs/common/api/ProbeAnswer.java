package io.leasefs.common.api;

/** What a live chunkserver answers to {@link ChunkApi#probe}. */
public enum ProbeAnswer {
  /** Its disks complete their work, however slowly. */
  WORKING,
  /** One of its disks has work and completes nothing. */
  DISK_STALLED,
  /** It does not report on its disks, for example because it is of an older release. */
  UNSUPPORTED
}
