package io.leasefs.master.lease;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.SealCommand;
import io.leasefs.common.model.Configuration;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration.Plan;
import io.leasefs.master.lease.Reconfiguration.SeedSearch;
import io.leasefs.master.lease.Reconfiguration.Servers;
import io.leasefs.master.lease.Reconfiguration.Settings;
import io.leasefs.master.lease.Reconfiguration.Waiting;
import io.leasefs.master.lease.Replies.Promise;
import io.leasefs.master.lease.SeedChoice.Trait;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.RecoverReconfiguration;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Learner;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The first phase of a reconfiguration: it collects promises, and logs the seed and its targets.
 *
 * <p>It does not wait for members that have failed. It does wait for those that are only slow,
 * because dropping one would add a copy to the load. If too few replicas can join the seed, the
 * phase lasts, with no seed logged, until repair has created one.
 *
 * <p>The wait begins when one member qualifies as the seed. It lasts up to 15 s for a slow member,
 * but only 100 ms for one that has a stalled disk or that a peer has reported as failed. A member
 * whose server is unresponsive is not waited for at all.
 */
final class SealPhase {
  private final Replies replies;

  /** When uncertain members first waited for a dead one. Carried over to the next version. */
  private @Nullable Long deadSince;

  /** When a member first qualified as the seed. */
  private @Nullable Long usableSince;

  /**
   * The incarnation in which each member has counted as certain. Carried over to the next version,
   * because the member that it was compared with may be gone by then.
   */
  private final Map<ServerId, Long> compared = new HashMap<>();

  SealPhase(Replies replies) {
    this.replies = replies;
  }

  SealPhase forVersion(Replies next) {
    SealPhase phase = new SealPhase(next);
    phase.deadSince = deadSince;
    phase.compared.putAll(compared);
    return phase;
  }

  Plan chooseSeed(
      ChunkEntry chunk, Servers servers, Settings settings, Predicate<ServerId> givenUp, long now) {
    boolean waitedForDead =
        deadSince != null && now - deadSince >= Reconfiguration.DEAD_MEMBER_NANOS;
    SeedChoice choice = SeedChoice.among(candidates(chunk, servers, givenUp), chunk, waitedForDead);
    choice.certain().forEach(one -> compared.put(one, servers.incarnation(one).orElseThrow()));
    if (choice.lacksOnlyDead() && deadSince == null) {
      deadSince = now;
    }
    SeedSearch search =
        new SeedSearch(
            choice.seed().map(SeedChoice.Candidate::server),
            /* lacksReplicas= */ false,
            /* authoritative= */ false,
            choice.awaitedDead(),
            !awaitedMembers(chunk, servers).isEmpty());
    Map<ServerId, Command> commands = sealCommands(chunk, servers);
    if (choice.seed().isEmpty()) {
      return Plan.waiting(commands, choice.missing().orElseThrow()).with(search);
    }
    SeedChoice.Candidate best = choice.seed().get();
    usableSince = Objects.requireNonNullElse(usableSince, now);
    List<Participant> eligible = eligibleParticipants(chunk, best.server(), servers, settings);
    if (eligible.size() < settings.minReplicas()) {
      String what =
          "more replicas: only "
              + eligible.size()
              + " of at least "
              + settings.minReplicas()
              + " are reachable";
      boolean authoritative =
          best.is(Certainty.CERTAIN)
              || !chunk.active().members().stream()
                  .allMatch(one -> replies.canFollow(one, best.server()));
      return Plan.waiting(commands, Waiting.forFirstOf(choice.silent(), what, Long.MAX_VALUE))
          .with(search.lackingReplicas(authoritative));
    }
    Seed seed = new Seed(best.server(), servers.incarnation(best.server()).orElseThrow());
    return awaitOthers(chunk, seed, eligible, /* enough= */ true, servers, settings, now)
        .with(search);
  }

  /** Continues a reconfiguration whose Begin entry has named the seed. */
  Plan confirmSeed(ChunkEntry chunk, Seed seed, Servers servers, Settings settings, long now) {
    List<Participant> eligible = eligibleParticipants(chunk, seed.server(), servers, settings);
    boolean promised =
        eligible.stream().anyMatch(one -> one.member().server().equals(seed.server()));
    if (promised && usableSince == null) {
      usableSince = now;
    }
    boolean enough = promised && eligible.size() >= settings.minReplicas();
    return awaitOthers(chunk, seed, eligible, enough, servers, settings, now);
  }

  /** Gives the replicas that have not promised some time, and then logs the seed. */
  private Plan awaitOthers(
      ChunkEntry chunk,
      Seed seed,
      List<Participant> eligible,
      boolean enough,
      Servers servers,
      Settings settings,
      long now) {
    List<ServerId> awaited = awaitedMembers(chunk, servers);
    awaited.addAll(awaitedLearners(chunk, servers, settings));
    long patience =
        replies.anyIsOnlySlow(awaited, servers)
            ? Reconfiguration.SLOW_MEMBER_NANOS
            : Reconfiguration.PATIENCE_NANOS;
    long until = usableSince == null ? Long.MAX_VALUE : usableSince + patience;
    Map<ServerId, Command> commands = sealCommands(chunk, servers);
    if (!enough || (!awaited.isEmpty() && now < until)) {
      return Plan.waiting(
          commands,
          Waiting.forFirstOf(awaited, "members to confirm version " + version(chunk), until));
    }
    return Plan.proposing(commands, recover(chunk, seed, eligible, servers, settings));
  }

  /** A member that is being replaced has already reported that it has no usable replica. */
  private List<SeedChoice.Candidate> candidates(
      ChunkEntry chunk, Servers servers, Predicate<ServerId> givenUp) {
    List<SeedChoice.Candidate> candidates = new ArrayList<>();
    for (Member member : chunk.active().members()) {
      ServerId server = member.server();
      if (!chunk.isReplaced(member)) {
        Set<Trait> traits = EnumSet.allOf(Trait.class);
        traits.removeIf(trait ->
            !switch (trait) {
              case DEAD -> servers.incarnation(server).isEmpty();
              case UNREACHABLE -> isUnreachable(server, servers);
              case DRAINING -> isDraining(server, servers);
              case GIVEN_UP -> givenUp.test(server);
              case BLAMED -> replies.blamed().contains(server);
              case COMPARED ->
                  servers
                      .incarnation(server)
                      .filter(now -> now.equals(compared.get(server)))
                      .isPresent();
            });
        Optional<SealAnswer> promise =
            Optional.ofNullable(replies.current(member, servers)).map(Promise::answer);
        candidates.add(
            new SeedChoice.Candidate(server, promise, traits, replies.failedSeeds().count(server)));
      }
    }
    return candidates;
  }

  /**
   * Includes one that was reported as failed: the fault may lie with the server that reported it.
   */
  private List<ServerId> awaitedMembers(ChunkEntry chunk, Servers servers) {
    List<ServerId> awaited = new ArrayList<>();
    for (Member member : chunk.active().members()) {
      if (!chunk.isReplaced(member)
          && replies.current(member, servers) == null
          && servers.status(member.server()).isResponsive()) {
        awaited.add(member.server());
      }
    }
    return awaited;
  }

  /** Caught-up learners that have not promised yet; they are waited for like members. */
  private List<ServerId> awaitedLearners(ChunkEntry chunk, Servers servers, Settings settings) {
    List<ServerId> awaited = new ArrayList<>();
    for (Learner learner : chunk.learners()) {
      ServerId server = learner.member().server();
      if (settings.caughtUp().contains(learner.member().replica())
          && replies.current(learner.member(), servers) == null
          && servers.status(server).isResponsive()
          && !replies.blamed().contains(server)) {
        awaited.add(server);
      }
    }
    return awaited;
  }

  /**
   * Members and caught-up learners that have promised this version and can catch up from the seed.
   */
  private List<Participant> eligibleParticipants(
      ChunkEntry chunk, ServerId seed, Servers servers, Settings settings) {
    List<Member> replicas = new ArrayList<>(chunk.active().members());
    chunk.learners().stream()
        .map(Learner::member)
        .filter(learner -> settings.caughtUp().contains(learner.replica()))
        .forEach(replicas::add);
    List<Participant> eligible = new ArrayList<>();
    for (Member replica : replicas) {
      Promise promise = replies.current(replica, servers);
      if (promise != null
          && promise.isUsable()
          && replies.canFollow(replica, seed)
          && (replica.server().equals(seed) || !isUnreachable(replica.server(), servers))) {
        eligible.add(new Participant(replica, promise.incarnation()));
      }
    }
    return eligible;
  }

  /** Chooses the seed's targets, up to the replication factor. Draining servers are chosen last. */
  private RecoverReconfiguration recover(
      ChunkEntry chunk, Seed seed, List<Participant> eligible, Servers servers, Settings settings) {
    List<Participant> targets = new ArrayList<>();
    List<Participant> draining = new ArrayList<>();
    for (Participant participant : eligible) {
      ServerId server = participant.member().server();
      if (!server.equals(seed.server())) {
        (isDraining(server, servers) ? draining : targets).add(participant);
      }
    }
    // If the goal exceeds the number of servers, the limit below never removes a draining member.
    // Repair reports it as failed instead, once the cluster can do without it.
    long staying =
        targets.stream().filter(one -> chunk.active().members().contains(one.member())).count();
    if (staying >= settings.minReplicas()) {
      draining.removeIf(one -> replies.blamed().contains(one.member().server()));
    }
    targets.addAll(draining);
    // A learner may fail to catch up, so the draining member that it replaces takes part too.
    long learners =
        targets.stream().filter(one -> !chunk.active().members().contains(one.member())).count();
    int maxTargets = settings.maxMembers() - 1 + (int) Math.min(learners, draining.size());
    return new RecoverReconfiguration(
        chunk.handle(),
        version(chunk),
        seed,
        List.copyOf(targets.subList(0, Math.min(maxTargets, targets.size()))));
  }

  /** Asks every replica that has not replied, because even a late one may still be needed. */
  private Map<ServerId, Command> sealCommands(ChunkEntry chunk, Servers servers) {
    Map<ServerId, Command> commands = new LinkedHashMap<>();
    for (Member member : chunk.active().members()) {
      if (chunk.isReplaced(member)) {
        continue;
      }
      Optional<Configuration> initialConfiguration =
          chunk.mayBeCreated(member) ? Optional.of(chunk.active()) : Optional.empty();
      // Creating the replica may have failed on a full disk, so keep asking until it succeeds.
      if (replies.current(member, servers) == null
          || (initialConfiguration.isPresent()
              && replies.is(Certainty.UNKNOWN_CHUNK, member, servers))) {
        commands.put(
            member.server(),
            new SealCommand(chunk.spec(), member, version(chunk), initialConfiguration));
      }
    }
    for (Learner learner : chunk.learners()) {
      // The seal command may arrive before the learner's replica exists, so keep asking.
      if (replies.current(learner.member(), servers) == null
          || replies.is(Certainty.UNKNOWN_CHUNK, learner.member(), servers)) {
        commands.put(
            learner.member().server(),
            new SealCommand(chunk.spec(), learner.member(), version(chunk), Optional.empty()));
      }
    }
    return commands;
  }

  private static long version(ChunkEntry chunk) {
    return chunk.pending().orElseThrow().version();
  }

  /** Such a server answers the master, but no seed could send it the new version. */
  private static boolean isUnreachable(ServerId server, Servers servers) {
    return servers.status(server).isUnreachable();
  }

  private static boolean isDraining(ServerId server, Servers servers) {
    return servers.status(server).isDraining();
  }
}
