package io.leasefs.simulator;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.ChunkEntry;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks that replicas are equal, intact and accounted for once the cluster is idle. */
final class ConvergenceRules {
  private final ClusterView cluster;

  ConvergenceRules(ClusterView cluster) {
    this.cluster = cluster;
  }

  /**
   * A copy that its chunk does not count, or the log has no such chunk; null where there is none.
   */
  @Nullable String ownerless() {
    for (Map.Entry<ServerId, ChunkServer> each : cluster.servers.entrySet()) {
      for (ChunkServer.Copy copy : ReplicaProbe.all(each.getValue())) {
        Heartbeat.ReplicaReport report = copy.core().report();
        Optional<ChunkEntry> entry = cluster.logged(report.spec().handle());
        boolean owned =
            entry.isPresent()
                && (!areAllActive(entry.get())
                    || entry.get().learner(each.getKey(), report.replica()).isPresent()
                    || entry
                        .get()
                        .active()
                        .memberAt(each.getKey())
                        .filter(member -> member.replica().equals(report.replica()))
                        .isPresent());
        if (!owned) {
          return each.getKey() + " has a copy that nobody counts: " + report + ", chunk " + entry;
        }
      }
    }
    return null;
  }

  /** A copy that is no member's is deleted only while enough members are known to be good. */
  private boolean areAllActive(ChunkEntry entry) {
    return entry.active().members().stream()
        .map(member -> cluster.report(member, entry.handle()))
        .allMatch(report -> report != null && report.accepted() >= entry.active().version());
  }

  /** Whether a member of the chunk runs that is neither damaged nor uncertain. */
  boolean hasGoodMember(ChunkEntry entry) {
    return entry.active().members().stream()
        .map(member -> cluster.replica(member, entry.handle()))
        .anyMatch(copy -> copy != null && copy.core().certainty() == Heartbeat.Certainty.CERTAIN);
  }

  /** I10: what is different between the members of a chunk; empty where nothing is. */
  @Nullable String difference(ChunkHandle chunk, List<Member> members) {
    Snapshot first = null;
    Integer content = null;
    Member by = null;
    for (Member member : members) {
      ChunkServer.Copy copy = cluster.replica(member, chunk);
      if (copy == null) {
        return "chunk " + chunk + " is not at " + member;
      }
      Snapshot snapshot = copy.core().snapshot();
      int checksum = copy.stored().checksum();
      if (first == null || content == null) {
        first = snapshot;
        content = checksum;
        by = member;
      } else if (!first.equals(snapshot)) {
        return "chunk " + chunk + ": " + by + " has " + first + ", " + member + " has " + snapshot;
      } else if (content != checksum) {
        return "chunk " + chunk + ": content differs between " + by + " and " + member;
      }
    }
    return null;
  }

  /** A member whose content does not match its own checksums; empty where all do. */
  @Nullable String damage(ChunkHandle chunk, List<Member> members) {
    for (Member member : members) {
      ChunkServer.Copy copy = cluster.replica(member, chunk);
      try {
        if (copy != null && !copy.stored().badBlocks(0, Long.MAX_VALUE).isEmpty()) {
          return "chunk " + chunk + " is damaged at " + member + " and nobody has noticed";
        }
      } catch (IOException e) {
        return "chunk " + chunk + " cannot be read at " + member + ": " + e.getMessage();
      }
    }
    return null;
  }
}
