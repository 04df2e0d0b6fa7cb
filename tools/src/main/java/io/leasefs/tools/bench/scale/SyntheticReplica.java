package io.leasefs.tools.bench.scale;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import java.util.Optional;

/** What a synthetic chunkserver knows of one replica. Everything up to its serial is committed. */
record SyntheticReplica(
    ChunkSpec spec,
    ReplicaId id,
    DiskId disk,
    boolean learner,
    long promised,
    long accepted,
    long serial,
    Optional<ChunkSeal> seal) {

  static SyntheticReplica created(ChunkSpec spec, ReplicaId id, DiskId disk) {
    return new SyntheticReplica(spec, id, disk, false, 1, 1, 0, Optional.empty());
  }

  SyntheticReplica sealed(ChunkSeal last) {
    return new SyntheticReplica(
        spec, id, disk, false, promised, accepted, last.serial(), Optional.of(last));
  }

  SyntheticReplica promising(long version) {
    return new SyntheticReplica(
        spec, id, disk, learner, Math.max(promised, version), accepted, serial, seal);
  }

  SyntheticReplica started(long version, long firstSerial, Optional<ChunkSeal> last) {
    return new SyntheticReplica(spec, id, disk, false, version, version, firstSerial, last);
  }

  SyntheticReplica copiedTo(Member target) {
    return new SyntheticReplica(
        spec, target.replica(), target.disk(), seal.isEmpty(), accepted, accepted, serial, seal);
  }

  /** An open replica always has the same short length. */
  long lengthBytes() {
    return seal.isPresent() ? seal.get().lengthBytes() : ChunkRange.SMALL_BYTES;
  }

  /** The replica's seal, or else the one that its next mutation would be. */
  ChunkSeal nextSeal() {
    return seal.orElse(new ChunkSeal(serial + 1, lengthBytes(), 0));
  }

  ReplicaReport report() {
    ReplicaState unsealed = learner ? ReplicaState.LEARNER : ReplicaState.OPEN;
    return new ReplicaReport(
        spec,
        id,
        disk,
        seal.isPresent() ? ReplicaState.SEALED : unsealed,
        promised,
        accepted,
        serial,
        serial,
        lengthBytes(),
        seal,
        false,
        false);
  }
}
