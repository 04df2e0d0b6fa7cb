package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/** Deduplicates readers' reports of corrupt blocks, which are repeated on every retry. */
public final class CorruptionReports {
  /** The oldest reports are forgotten beyond this number. */
  static final int MAX_REPORTS = 4_096;

  /** A corrupt block; {@code replica} is 0 if its server has not reported the replica. */
  private record Damage(ChunkHandle chunk, ServerId server, long replica, long block) {}

  private final Set<Damage> seen = new LinkedHashSet<>();

  /** Records a report; false if a reader, or the server in {@code known}, reported it before. */
  public boolean isNew(
      ChunkHandle chunk, ServerId server, Optional<ReplicaReport> known, long block) {
    if (known.filter(report -> report.state() == ReplicaState.DAMAGED).isPresent()) {
      return false;
    }
    long replica = known.map(report -> report.replica().value()).orElse(0L);
    boolean added = seen.add(new Damage(chunk, server, replica, block));
    if (seen.size() > MAX_REPORTS) {
      seen.remove(seen.iterator().next());
    }
    return added;
  }
}
