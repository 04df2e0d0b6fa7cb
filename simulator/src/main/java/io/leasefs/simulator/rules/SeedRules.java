package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks a version's seed against the chunkservers' answers to its seal (protocol sections 4 and
 * 6). The seed must be a certain member, or an uncertain one after all members have answered. A
 * drained member need not answer, nor one that cannot have more acknowledged data than the rest.
 */
final class SeedRules {
  private record Asked(ChunkHandle chunk, long version, ServerId server) {}

  private final EventLoop loop;

  /** A server that restarts may give several answers. */
  private final Map<Asked, Set<Certainty>> answers = new HashMap<>();

  /** When each chunk first got an uncertain answer. */
  private final Map<ChunkHandle, Long> firstUncertain = new HashMap<>();

  SeedRules(EventLoop loop) {
    this.loop = loop;
  }

  void answers(ServerId server, Heartbeat.SealAnswer answer) {
    if (answer.certainty() == Certainty.UNCERTAIN) {
      firstUncertain.putIfAbsent(answer.chunk(), loop.now());
    }
    answers
        .computeIfAbsent(
            new Asked(answer.chunk(), answer.version(), server),
            a -> EnumSet.noneOf(Certainty.class))
        .add(answer.certainty());
  }

  /** Checks a logged choice of seed. {@code chunk} is the state directly after that entry. */
  void named(
      Operation.RecoverReconfiguration recover, ChunkEntry chunk, Predicate<ServerId> drained) {
    ServerId seed = recover.seed().server();
    Set<Certainty> said = said(recover, seed);
    if (chunk.active().memberAt(seed).isEmpty()) {
      loop.violated("I11", recover + " names a seed that is no member");
    }
    if (said.contains(Certainty.CERTAIN)) {
      return;
    }
    if (!said.contains(Certainty.UNCERTAIN)) {
      loop.violated("I6", recover + " names a seed that has answered " + said);
    }
    for (Member member : chunk.active().members()) {
      if (!chunk.isReplaced(member)
          && said(recover, member.server()).isEmpty()
          && !loop.exempts(Exemption.I6_SILENT_REDUNDANT, mayOmitSilentMembers(recover, chunk))
          && !loop.exempts(Exemption.I6_SILENT_DRAINED, drained.test(member.server()))) {
        loop.violated("I6", recover + " names an uncertain seed, and " + member + " is silent");
      }
    }
  }

  private boolean mayOmitSilentMembers(Operation.RecoverReconfiguration recover, ChunkEntry chunk) {
    long uncertain =
        chunk.active().members().stream()
            .filter(member -> said(recover, member.server()).contains(Certainty.UNCERTAIN))
            .count();
    // The master counts on a clock that may drift.
    long waited = loop.now() - firstUncertain.getOrDefault(chunk.handle(), loop.now());
    return waited >= Reconfiguration.DEAD_MEMBER_NANOS / 2
        && (chunk.isSealed() || (chunk.spec().durability() == Durability.SYNCED && uncertain >= 2));
  }

  private Set<Certainty> said(Operation.RecoverReconfiguration recover, ServerId server) {
    return answers.getOrDefault(new Asked(recover.chunk(), recover.version(), server), Set.of());
  }
}
