package io.leasefs.chunkserver.pack;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ReplicaId;
import java.util.Optional;

/**
 * What a server knows about a sealed replica without reading the disk.
 *
 * @param promised the replica rejects all lower versions
 * @param accepted the newest version that the replica has started
 * @param serial the number of the last mutation, which is committed. It is above the seal's if
 *     versions were started after the seal.
 * @param uncertain whether a power cut may have lost later mutations
 * @param packed true if the content is in the pack, false if it is in the chunk's own data file
 */
public record SealedSummary(
    ChunkSpec spec,
    ReplicaId replica,
    long promised,
    long accepted,
    long serial,
    ChunkSeal seal,
    boolean uncertain,
    boolean packed) {

  /** The replica as it is reported to the master, if it is intact. */
  public ReplicaReport report(DiskId disk) {
    return report(disk, /* corrupt= */ false);
  }

  /** A corrupt replica is reported as damaged and repairable. */
  public ReplicaReport report(DiskId disk, boolean corrupt) {
    return new ReplicaReport(
        spec,
        replica,
        disk,
        corrupt ? Heartbeat.ReplicaState.DAMAGED : Heartbeat.ReplicaState.SEALED,
        promised,
        accepted,
        serial,
        serial,
        seal.lengthBytes(),
        Optional.of(seal),
        corrupt,
        /* condemned= */ false);
  }

  int packedBytes() {
    return packed ? Math.toIntExact(seal.lengthBytes()) : 0;
  }

  SealedSummary withOrigin(ChunkOrigin origin) {
    return new SealedSummary(
        spec.withOrigin(origin), replica, promised, accepted, serial, seal, uncertain, packed);
  }
}
