package io.leasefs.simulator.rules;

import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.runtime.EventLoop;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** I29: a server calls a replica intact only if it is. Other rules ask here who has been. */
final class VerificationRules {
  static final String NAME = "I29.verification";

  /** Far longer than a master keeps a result, because its messages and its log may be slow. */
  private static final long VALID_NANOS = 60_000_000_000L;

  private final EventLoop loop;
  private final ClusterView cluster;

  /** The blocks that were corrupt when a replica's first verification was ordered. */
  private final Map<ReplicaName, BitSet> corruptBefore = new HashMap<>();

  private final Map<ReplicaName, Long> verifiedAt = new HashMap<>();

  VerificationRules(EventLoop loop, ClusterView cluster) {
    this.loop = loop;
    this.cluster = cluster;
  }

  void answered(ServerId server, Heartbeat.Response response) {
    for (Heartbeat.Command command : response.commands()) {
      if (command instanceof Heartbeat.VerifyCommand verify) {
        corruptBefore.computeIfAbsent(
            new ReplicaName(server, verify.chunk(), verify.replica()), this::corruptBlocks);
      }
    }
  }

  void sent(Heartbeat.Request request) {
    for (Heartbeat.VerifyAnswer answer : request.verifyAnswers()) {
      ReplicaName name = new ReplicaName(request.server(), answer.chunk(), answer.replica());
      if (loop.evaluates(NAME, answer.intact())) {
        verifiedAt.put(name, loop.now());
        BitSet before = corruptBefore.getOrDefault(name, new BitSet());
        if (!before.isEmpty() && before.intersects(corruptBlocks(name))) {
          loop.violated(NAME, name + " is called intact, and has the corrupt blocks " + before);
        }
        before.clear();
      }
    }
  }

  boolean isVerified(ReplicaName name) {
    Long at = verifiedAt.get(name);
    return at != null && loop.now() - at < VALID_NANOS;
  }

  private BitSet corruptBlocks(ReplicaName name) {
    BitSet corrupt = new BitSet();
    Optional.ofNullable(cluster.servers.get(name.server()))
        .flatMap(server -> ReplicaProbe.find(server, name.chunk()))
        .filter(held -> held.stored().replica().equals(name.replica()))
        .ifPresent(
            held -> {
              corrupt.set(0, (int) Math.ceilDiv(held.stored().committedLength(), Frame.PIECE));
              corrupt.andNot(ReplicaProbe.intactBlocks(held));
            });
    return corrupt;
  }
}
