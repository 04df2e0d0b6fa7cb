package io.leasefs.simulator.rules;

import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** I29: a server calls a replica intact only if it is. Other rules ask here who has been. */
final class VerificationRules {
  static final String NAME = "I29.verification";

  /** Far longer than a master keeps a result, because its messages and its log may be slow. */
  private static final long VALID_NANOS = 60_000_000_000L;

  /** These removals may leave one member, so the master must have its result when it decides. */
  private static final Set<String> NEED_RESULT =
      Set.of(
          RemovalReason.ORPHAN_BLOCKS_REPAIR.label(),
          RemovalReason.INCOMPLETE_BLOCKS_REPAIR.label(),
          RemovalReason.EXCESS_BLOCKS_REBUILD.label());

  private final EventLoop loop;
  private final ClusterView cluster;

  /** The blocks that were corrupt when a replica's first verification was ordered. */
  private final Map<ReplicaName, BitSet> corruptBefore = new HashMap<>();

  private final Map<ReplicaName, Long> verifiedAt = new HashMap<>();

  private boolean judgesDecisions;

  VerificationRules(EventLoop loop, ClusterView cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  void answered(ServerId server, Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.VerifyCommand verify) {
        corruptBefore.computeIfAbsent(
            new ReplicaName(server, verify.chunk(), verify.replica()),
            name -> corruptBlocks(cluster, name));
      }
    }
  }

  void sent(Heartbeat.Request request) {
    for (Heartbeat.VerifyAnswer answer : request.verifyAnswers()) {
      ReplicaName name = new ReplicaName(request.server(), answer.chunk(), answer.replica());
      if (loop.evaluates(NAME, answer.intact())) {
        verifiedAt.put(name, loop.now());
        BitSet before = corruptBefore.getOrDefault(name, new BitSet());
        if (!before.isEmpty() && before.intersects(corruptBlocks(cluster, name))) {
          loop.violated(NAME, name + " is called intact, and has the corrupt blocks " + before);
        }
        before.clear();
      }
    }
  }

  void judgeDecisions() {
    judgesDecisions = true;
  }

  /** A decision does not name its chunk, but a run has few verifications of members. */
  void decided(String reason) {
    if (judgesDecisions
        && loop.evaluates(NAME, NEED_RESULT.contains(reason) && cluster.isNewest())
        && verifiedAt.keySet().stream().filter(this::isVerified).noneMatch(this::isMember)) {
      loop.violated(NAME, "no member is verified before a removal for the reason " + reason);
    }
  }

  private boolean isMember(ReplicaName name) {
    return cluster
        .logged(name.chunk())
        .flatMap(entry -> entry.active().memberAt(name.server()))
        .filter(member -> member.replica().equals(name.replica()))
        .isPresent();
  }

  boolean isVerified(ReplicaName name) {
    Long at = verifiedAt.get(name);
    return at != null && loop.now() - at < VALID_NANOS;
  }

  static BitSet corruptBlocks(ClusterView cluster, ReplicaName name) {
    BitSet corrupt = new BitSet();
    Optional.ofNullable(cluster.servers.get(name.server()))
        .flatMap(server -> ReplicaProbe.find(server, name.chunk()))
        .filter(held -> held.stored().replica().equals(name.replica()))
        .ifPresent(held -> {
          corrupt.set(0, (int) Math.ceilDiv(held.stored().committedLength(), Frame.PIECE));
          corrupt.andNot(ReplicaProbe.intactBlocks(held));
        });
    return corrupt;
  }
}
