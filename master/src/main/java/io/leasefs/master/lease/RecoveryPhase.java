package io.leasefs.master.lease;

import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.RecoverCommand;
import io.leasefs.common.api.Heartbeat.Target;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration.Plan;
import io.leasefs.master.lease.Reconfiguration.Servers;
import io.leasefs.master.lease.Reconfiguration.Settings;
import io.leasefs.master.lease.Reconfiguration.Waiting;
import io.leasefs.master.log.Operation.Participant;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.Seed;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The second phase of a reconfiguration: the seed brings its targets up to date, until enough
 * replicas have started the new version.
 *
 * <p>A target cannot catch up if the seed's journal no longer has the records that it lacks.
 * Neither side has failed then, so the seed is kept, and the target is left out until repair has
 * copied it. A seed that reaches no target, although the master can, is skipped in the next
 * version.
 *
 * <p>The first seed of a reconfiguration is replaced as soon as it reports that no target responds.
 * Each later seed gets at least 2 s to reach one, so that a uniformly slow cluster still makes
 * progress. The member that has failed least often as the seed is tried next.
 */
final class RecoveryPhase {
  private static final long STALLED_NANOS = 5_000_000_000L;

  /** A seed that reaches no member for this long, although the master can, may be partitioned. */
  private static final long ISOLATED_SEED_NANOS = 2_000_000_000L;

  /**
   * How far the seed and its targets are.
   *
   * @param started those that have made the version start durable
   * @param awaited those that may still do so
   * @param targets those that the seed should keep trying
   */
  private record Progress(
      List<Participant> started, List<ServerId> awaited, List<Target> targets) {}

  private final Replies replies;
  private final Seed seed;
  private final long sinceNanos;

  /**
   * Whether an earlier leader began the recovery. Targets that reported to it do not report again.
   */
  private final boolean inherited;

  private @Nullable Long enoughSince;

  RecoveryPhase(Replies replies, Seed seed, long now) {
    this.replies = replies;
    this.seed = seed;
    this.sinceNanos = now;
    this.inherited = replies.promises().isEmpty();
  }

  Plan plan(ChunkEntry chunk, Servers servers, Settings settings, Activation activation, long now) {
    Progress progress = progress(chunk, servers);
    if (progress.started.size() + progress.awaited.size() < settings.minReplicas()) {
      return Plan.nextVersion(chunk);
    }
    Map<ServerId, Command> commands = recoverCommand(chunk, progress, settings);
    if (progress.started.size() < settings.minReplicas()) {
      return awaitEnough(chunk, progress, commands, servers, settings, now);
    }
    enoughSince = Objects.requireNonNullElse(enoughSince, now);
    leaveOutDraining(progress, servers, settings);
    List<ServerId> awaited = progress.awaited;
    awaited.removeIf(replies::isUnreachableFromSeed); // still retried, but not waited for
    if (!awaited.isEmpty() && replies.isDamaged(seed.server())) {
      // The targets cannot catch up from this seed. They are dropped only if there is no other.
      return hasIntactMember(chunk, servers)
          ? Plan.nextVersion(chunk)
          : activation.plan(progress.started, commands);
    }
    boolean onlySlow = !inherited && replies.anyIsOnlySlow(awaited, servers);
    long until =
        enoughSince
            + (onlySlow ? Reconfiguration.SLOW_RECOVERY_NANOS : Reconfiguration.PATIENCE_NANOS);
    return !awaited.isEmpty() && now < until
        ? catchingUp(commands, awaited, until)
        : activation.plan(progress.started, commands);
  }

  private Progress progress(ChunkEntry chunk, Servers servers) {
    List<Participant> all = new ArrayList<>();
    chunk
        .active()
        .memberAt(seed.server())
        .ifPresent(member -> all.add(new Participant(member, seed.incarnation())));
    all.addAll(chunk.pending().orElseThrow().targets());
    all.removeIf(
        one -> !servers.incarnation(one.member().server()).equals(Optional.of(one.incarnation())));
    Progress progress = new Progress(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    for (Participant participant : all) {
      ServerId server = participant.member().server();
      if (replies.hasStarted(participant)) {
        progress.started.add(participant);
      } else if (!replies.canFollow(participant.member(), seed.server())) {
        continue; // needs a full copy, so it is left out of this version
      } else if (servers.status(server).isResponsive()) {
        progress.awaited.add(server);
      }
      if (!isSeed(participant)) {
        progress.targets.add(new Target(participant.member(), servers.address(server)));
      }
    }
    return progress;
  }

  private Map<ServerId, Command> recoverCommand(
      ChunkEntry chunk, Progress progress, Settings settings) {
    if (progress.awaited.isEmpty()) {
      return Map.of();
    }
    Pending pending = chunk.pending().orElseThrow();
    boolean reopens = pending.reason() == ReconfigurationReason.REOPEN;
    return Map.of(
        seed.server(),
        new RecoverCommand(
            chunk.spec(),
            pending.version(),
            progress.targets,
            pending.seal(),
            reopens,
            settings.fenceFloor()));
  }

  /**
   * Too few have started. Waits for as long as the cause deserves, and then tries a new version.
   */
  private Plan awaitEnough(
      ChunkEntry chunk,
      Progress progress,
      Map<ServerId, Command> commands,
      Servers servers,
      Settings settings,
      long now) {
    List<ServerId> awaited = progress.awaited;
    boolean alone = progress.started.stream().allMatch(this::isSeed);
    boolean isolated = alone && hasOtherSeed(chunk, awaited);
    boolean reachesNone = awaited.stream().allMatch(replies::isUnreachableFromSeed);
    long working = awaited.stream().filter(server -> replies.works(server, servers)).count();
    boolean onlySlow =
        !inherited
            && replies.works(seed.server(), servers)
            && progress.started.size() + working >= settings.minReplicas();
    long limit =
        sinceNanos
            + (onlySlow
                ? Reconfiguration.SLOW_RECOVERY_NANOS
                : isolated || reachesNone ? ISOLATED_SEED_NANOS : STALLED_NANOS);
    // Seeds after the first failed one get the full time, in case all are slow.
    boolean cutOff = isolated && reachesNone && replies.failedSeeds().isEmpty();
    if (!cutOff && now < limit) {
      return catchingUp(commands, awaited, limit);
    }
    if (alone) {
      replies.seedFailed(seed.server());
    }
    if (isolated) {
      replies.blameOnly(seed.server());
    } else {
      awaited.forEach(replies::blame);
    }
    return Plan.nextVersion(chunk);
  }

  /** Draining targets take part only as far as the replication factor needs them. */
  private void leaveOutDraining(Progress progress, Servers servers, Settings settings) {
    Predicate<ServerId> isDraining = server -> servers.status(server).isDraining();
    if (progress.started.size() >= settings.maxMembers()) {
      progress.awaited.removeIf(isDraining);
    }
    for (Participant one : List.copyOf(progress.started)) {
      if (progress.started.size() > settings.maxMembers()
          && !isSeed(one)
          && isDraining.test(one.member().server())) {
        progress.started.remove(one);
      }
    }
  }

  /** Whether a reachable member has promised as certain and has not failed since. */
  private boolean hasIntactMember(ChunkEntry chunk, Servers servers) {
    return chunk.active().members().stream()
        .anyMatch(member ->
            replies.is(Certainty.CERTAIN, member, servers)
                && !replies.isDamaged(member.server())
                && servers.status(member.server()).mayServeAsSource());
  }

  /** Whether a reachable member could replace the seed, and neither was reported as failed. */
  private boolean hasOtherSeed(ChunkEntry chunk, List<ServerId> awaited) {
    return !replies.blamed().contains(seed.server())
        && chunk.active().members().stream()
            .map(Member::server)
            .anyMatch(member ->
                !member.equals(seed.server())
                    && awaited.contains(member)
                    && !replies.blamed().contains(member));
  }

  private boolean isSeed(Participant participant) {
    return participant.member().server().equals(seed.server());
  }

  private Plan catchingUp(Map<ServerId, Command> commands, List<ServerId> awaited, long until) {
    return Plan.waiting(
        commands, Waiting.forFirstOf(awaited, "replicas to catch up with " + seed.server(), until));
  }
}
