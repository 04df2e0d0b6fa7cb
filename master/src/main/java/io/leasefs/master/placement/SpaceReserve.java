package io.leasefs.master.placement;

/** The free space that each kind of work must leave on a disk. */
public enum SpaceReserve {
  /** Repairs, and conversions that free space, stop only at a full disk. */
  REPAIR(0, 0),
  /** Clients leave room to repair a twentieth of the stored replicas. */
  WRITES(0.05, 0),
  /** Other background work also leaves a twentieth of the disk to clients. */
  BACKGROUND(0.05, 0.05);

  /** A chunkserver reports a disk with less free space as full. */
  private static final long FULL_BYTES = 64 << 20;

  private final double ofReplicas;
  private final double ofCapacity;

  SpaceReserve(double ofReplicas, double ofCapacity) {
    this.ofReplicas = ofReplicas;
    this.ofCapacity = ofCapacity;
  }

  /**
   * The bytes to leave on a disk of this capacity.
   *
   * @param load the server's replica bytes divided by its capacity. Replicas with holes or shared
   *     blocks can take it far above 1, and the reserve must not then fill an empty disk.
   */
  public long bytes(long totalBytes, double load) {
    return FULL_BYTES + (long) (totalBytes * (ofReplicas * Math.min(load, 1) + ofCapacity));
  }

  /** The bytes that this work may add to the candidate's disk; negative within the reserve. */
  public long room(Candidate candidate) {
    return candidate.freeBytes() - bytes(candidate.totalBytes(), candidate.load());
  }
}
