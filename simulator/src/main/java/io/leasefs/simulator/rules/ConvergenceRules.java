package io.leasefs.simulator.rules;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.StripeReads;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Checks that replicas are equal, intact and accounted for once the cluster is idle. */
public final class ConvergenceRules {
  private final EventLoop loop;
  private final ClusterView cluster;

  ConvergenceRules(EventLoop loop, ClusterView cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  /**
   * Describes an orphan replica, which its chunk does not list or whose chunk is gone; else null.
   */
  public @Nullable String ownerless() {
    for (Map.Entry<ServerId, ChunkServer> each : cluster.servers.entrySet()) {
      for (ChunkServer.Copy held : ReplicaProbe.all(each.getValue())) {
        Heartbeat.ReplicaReport report = held.core().report();
        Optional<ChunkEntry> entry = cluster.logged(report.spec().handle());
        boolean owned =
            entry.isPresent()
                && (entry.get().learner(each.getKey(), report.replica()).isPresent()
                    || entry
                        .get()
                        .active()
                        .memberAt(each.getKey())
                        .filter(member -> member.replica().equals(report.replica()))
                        .isPresent()
                    || loop.exempts(Exemption.I10_ORPHAN_KEPT, !areAllActive(entry.get())));
        if (!owned) {
          return each.getKey() + " has a copy that nobody counts: " + report + ", chunk " + entry;
        }
      }
    }
    return null;
  }

  /** An orphan replica is deleted only while enough members are known to be healthy. */
  private boolean areAllActive(ChunkEntry entry) {
    return entry.active().members().stream()
        .map(member -> cluster.report(member, entry.handle()))
        .allMatch(report -> report != null && report.accepted() >= entry.active().version());
  }

  /**
   * Returns whether the chunk has a running member that is neither corrupt nor uncertain, or can be
   * reconstructed from such.
   */
  public boolean hasGoodMember(ChunkEntry entry) {
    return hasGoodReplica(entry)
        || cluster.read(view -> canReconstruct(view.stripes(), entry.handle()));
  }

  private boolean canReconstruct(StripeReads stripes, ChunkHandle chunk) {
    long good = stripes.members(chunk).stream().filter(this::hasGoodReplica).count();
    return stripes.of(chunk).filter(stripe -> good >= stripe.scheme().data()).isPresent();
  }

  private boolean hasGoodReplica(ChunkEntry entry) {
    return entry.active().members().stream()
        .map(member -> cluster.replica(member, entry.handle()))
        .anyMatch(held -> held != null && held.core().certainty() == Heartbeat.Certainty.CERTAIN);
  }

  /** I10: describes a difference between the chunk's members, or returns null if they are equal. */
  public @Nullable String difference(ChunkHandle chunk, List<Member> members) {
    Snapshot first = null;
    Integer content = null;
    Member by = null;
    // The others are compared with the first, which must have all results if any member does.
    for (Member member :
        members.stream()
            .sorted(Comparator.comparing(one -> cluster.isRebuilt(one, chunk)))
            .toList()) {
      ChunkServer.Copy held = cluster.replica(member, chunk);
      if (held == null) {
        return "chunk " + chunk + " is not at " + member;
      }
      Snapshot snapshot = held.core().snapshot();
      int checksum = held.stored().checksum();
      boolean rebuilt = cluster.isRebuilt(member, chunk);
      Snapshot coded = cluster.coded.get(chunk);
      if (rebuilt && coded != null && !knowsOrRefusesSessions(snapshot, coded)) {
        return "chunk " + chunk + " had " + coded + ", and is rebuilt as " + snapshot;
      }
      if (first == null || content == null) {
        first = snapshot;
        content = checksum;
        by = member;
        continue;
      }
      loop.evaluated("I10");
      if (!first.equals(snapshot)
          && !loop.exempts(Exemption.I10_REBUILT, rebuilt && endAlike(first, snapshot))) {
        return "chunk " + chunk + ": " + by + " has " + first + ", " + member + " has " + snapshot;
      } else if (content != checksum) {
        return "chunk " + chunk + ": content differs between " + by + " and " + member;
      }
    }
    return null;
  }

  /** Otherwise the replica would tell a client that a write which it holds was not applied. */
  private boolean knowsOrRefusesSessions(Snapshot rebuilt, Snapshot coded) {
    return coded.rows().stream()
        .map(row -> row.session())
        .filter(session -> rebuilt.rows().stream().noneMatch(row -> row.session().equals(session)))
        .allMatch(session ->
            loop.exempts(Exemption.I10_REBUILT, session.value() < rebuilt.forgottenBelow()));
  }

  /** Parity covers neither results nor earlier versions. */
  private static boolean endAlike(Snapshot one, Snapshot other) {
    return one.serial() == other.serial()
        && one.lengthBytes() == other.lengthBytes()
        && one.seal().equals(other.seal())
        && one.history().getLast().equals(other.history().getLast());
  }

  /**
   * Describes a member of a sealed chunk whose bytes are not those of the seal, or returns null.
   */
  public @Nullable String otherContent(ChunkEntry entry) {
    ChunkSeal seal = entry.seal().orElseThrow();
    for (Member member : entry.active().members()) {
      ChunkServer.Copy held = cluster.replica(member, entry.handle());
      if (held == null
          || held.stored().committedLength() != seal.lengthBytes()
          || held.stored().checksum() != seal.checksum()) {
        return member + " lacks the logged content of " + entry;
      }
    }
    return null;
  }

  /** Describes a member whose content fails its checksums, or returns null if there is none. */
  public @Nullable String damage(ChunkHandle chunk, List<Member> members) {
    for (Member member : members) {
      ChunkServer.Copy held = cluster.replica(member, chunk);
      try {
        if (held != null && !held.stored().badBlocks(0, Long.MAX_VALUE).isEmpty()) {
          return "chunk " + chunk + " is damaged at " + member + " and nobody has noticed";
        }
      } catch (IOException e) {
        return "chunk " + chunk + " cannot be read at " + member + ": " + e.getMessage();
      }
    }
    return null;
  }
}
