package io.leasefs.simulator.storm;

/** A state of the cluster that random faults rarely produce, and that a storm may begin with. */
enum Situation {
  /** Old replicas of a chunk are on all servers that could take a new one. */
  OCCUPIED_SERVERS,
  /** The only running member of a chunk is corrupt, and the other one is drained. */
  PARTIAL_COPY,
  /** A member's disk loses its last writes, among them the seal of a chunk. */
  LOST_SEAL,
  /** A stripe loses a member while its chunks still have their old replicas. */
  EARLY_LOSS,
  /** A shared chunk is written while some of its members cannot make a copy. */
  SHARED_CHUNK,
  /** A new leader finds an open replica of a file that its predecessor has deleted. */
  UNKNOWN_CHUNK,
  /** A disk returns with a replica that has been replaced on its server's other disk. */
  RETURNING_DISK
}
