package io.leasefs.simulator.rules;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks a version's seed against the chunkservers' answers to its seal (protocol sections 4 and
 * 6). The seed must be a certain member, which after a restart needs a second one. Any other seed
 * needs the answers of all members. A drained member need not answer, nor one that cannot have more
 * acknowledged data than the rest.
 */
final class SeedRules {
  private static final Comparator<SealAnswer> BY_HISTORY =
      Comparator.comparingLong(SealAnswer::accepted).thenComparingLong(SealAnswer::lastSerial);

  private record Asked(ChunkHandle chunk, ServerId server) {}

  private final EventLoop loop;

  /** A server that restarts may give several answers in one version. */
  private final Map<Asked, List<SealAnswer>> answers = new HashMap<>();

  /** When each chunk first got an answer from an uncertain or restarted replica. */
  private final Map<ChunkHandle, Long> firstDoubt = new HashMap<>();

  SeedRules(EventLoop loop) {
    this.loop = loop;
  }

  void answers(ServerId server, SealAnswer answer) {
    if (answer.certainty() == Certainty.UNCERTAIN || answer.restarted()) {
      firstDoubt.putIfAbsent(answer.chunk(), loop.now());
    }
    List<SealAnswer> known =
        answers.computeIfAbsent(new Asked(answer.chunk(), server), _ -> new ArrayList<>());
    if (!known.contains(answer)) {
      known.add(answer);
    }
  }

  /** Checks a logged choice of seed. {@code chunk} is the state directly after that entry. */
  void named(
      Operation.RecoverReconfiguration recover, ChunkEntry chunk, Predicate<ServerId> drained) {
    ServerId seed = recover.seed().server();
    List<SealAnswer> said = said(recover, seed).toList();
    if (chunk.active().memberAt(seed).isEmpty()) {
      loop.violated("I11", recover + " names a seed that is no member");
    }
    if (said.stream().noneMatch(SeedRules::hasHistory)) {
      loop.violated("I6", recover + " names a seed that has answered " + said);
    }
    boolean certain = said.stream().anyMatch(SeedRules::isCertain);
    if (said.stream().anyMatch(answer -> isCertain(answer) && isProvenIntact(seed, answer, chunk))
        || (certain && isLevelWithAnother(seed, chunk))) {
      return;
    }
    Exemption givenUp = certain ? Exemption.I6_RESTARTED_DRAINED : Exemption.I6_SILENT_DRAINED;
    for (Member member : chunk.active().members()) {
      if (!chunk.isReplaced(member)
          && said(recover, member.server()).findAny().isEmpty()
          && !loop.exempts(Exemption.I6_SILENT_REDUNDANT, mayOmitSilentMembers(recover, chunk))
          && !loop.exempts(givenUp, drained.test(member.server()))) {
        String kind = certain ? "a lone restarted" : "an uncertain";
        loop.violated("I6", recover + " names " + kind + " seed, and " + member + " is silent");
      }
    }
  }

  /**
   * Whether the answer has at least the history of one in which the replica could not be an old
   * copy. That may be an earlier answer, because a replica restarts after an error of its disk.
   */
  private boolean isProvenIntact(ServerId seed, SealAnswer answer, ChunkEntry chunk) {
    return certainAnswers(chunk, seed)
        .anyMatch(proof -> !mayBeOldCopy(proof, chunk) && BY_HISTORY.compare(answer, proof) >= 0);
  }

  /** Whether a write may have been acknowledged after the last record of a restarted replica. */
  private static boolean mayBeOldCopy(SealAnswer answer, ChunkEntry chunk) {
    return answer.restarted()
        && !chunk.isSealed()
        && !answer.endsInSeal()
        && answer.accepted() <= chunk.active().version();
  }

  /** Whether the seed has had at least the history of another certain member. */
  private boolean isLevelWithAnother(ServerId seed, ChunkEntry chunk) {
    SealAnswer own = certainAnswers(chunk, seed).max(BY_HISTORY).orElseThrow();
    return chunk.active().members().stream()
        .filter(member -> !member.server().equals(seed))
        .flatMap(member -> certainAnswers(chunk, member.server()))
        .anyMatch(other -> BY_HISTORY.compare(own, other) >= 0);
  }

  /** Those in which the server has promised to end the active version. */
  private Stream<SealAnswer> certainAnswers(ChunkEntry chunk, ServerId server) {
    return answersOf(chunk.handle(), server)
        .filter(answer -> isCertain(answer) && answer.version() > chunk.active().version());
  }

  private boolean mayOmitSilentMembers(Operation.RecoverReconfiguration recover, ChunkEntry chunk) {
    long left =
        chunk.active().members().stream()
            .filter(member -> said(recover, member.server()).anyMatch(SeedRules::hasHistory))
            .count();
    // The master counts on a clock that may drift.
    long waited = loop.now() - firstDoubt.getOrDefault(chunk.handle(), loop.now());
    return waited >= Reconfiguration.DEAD_MEMBER_NANOS / 2
        && (chunk.isSealed() || (chunk.spec().durability() == Durability.SYNCED && left >= 2));
  }

  private static boolean isCertain(SealAnswer answer) {
    return answer.certainty() == Certainty.CERTAIN;
  }

  private static boolean hasHistory(SealAnswer answer) {
    return isCertain(answer) || answer.certainty() == Certainty.UNCERTAIN;
  }

  private Stream<SealAnswer> said(Operation.RecoverReconfiguration recover, ServerId server) {
    return answersOf(recover.chunk(), server)
        .filter(answer -> answer.version() == recover.version());
  }

  private Stream<SealAnswer> answersOf(ChunkHandle chunk, ServerId server) {
    return answers.getOrDefault(new Asked(chunk, server), List.of()).stream();
  }
}
