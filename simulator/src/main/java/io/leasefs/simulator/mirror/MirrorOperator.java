package io.leasefs.simulator.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.mirror.Mirror;
import io.leasefs.mirror.MirrorOptions;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.world.SimulatedWorld;
import io.leasefs.simulator.world.Sites;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** Starts the mirror, and takes the steps of a plan one after another. */
final class MirrorOperator {
  private static final long POLL_NANOS = 20 * MirrorPlan.MILLI;

  private final EventLoop loop;
  private final Sites sites;
  private final MirrorPlan plan;
  private final RoundRules rounds;
  private final Losses losses;
  private final Random random;
  private final long ttlNanos;
  private final List<MirrorProcess> services = new ArrayList<>();
  private final MirrorProcess terminal;
  private final List<String> taken = new ArrayList<>();
  private MirrorOptions options;
  private boolean stopped;

  MirrorOperator(
      EventLoop loop,
      Sites sites,
      MirrorPlan plan,
      RoundRules rounds,
      Losses losses,
      Random random) {
    this.losses = losses;
    this.loop = loop;
    this.sites = sites;
    this.plan = plan;
    this.rounds = rounds;
    this.random = random;
    this.ttlNanos = sites.both().getFirst().terms().ttlNanos();
    this.terminal = new MirrorProcess(sites, "operator");
    for (int i = 1; i <= plan.services(); i++) {
      services.add(new MirrorProcess(sites, "mirror" + i));
    }
    this.options =
        MirrorOptions.DEFAULT
            .withInterval(plan.interval())
            .withMaxLag(plan.maxLag())
            .withLockTtl(Duration.ofSeconds(2))
            .withRetryPause(Duration.ofNanos(ttlNanos / 2));
  }

  List<MirrorProcess> processes() {
    return Stream.concat(services.stream(), Stream.of(terminal)).toList();
  }

  /** The steps that it has begun. */
  List<String> taken() {
    return taken;
  }

  /** The arguments keep their first order, as in a service's configuration. */
  void startServices() {
    Epoch first = rounds.epochs().getFirst();
    for (MirrorProcess service : services) {
      var _ =
          service.run((events, process) ->
              new Mirror(options, events)
                  .run(first.source.connect(process), first.standby.connect(process))
                  .whenComplete((_, failure) ->
                      loop.violated(
                          MirrorScenario.PROGRESS, service.host + " gives up: " + failure)));
    }
  }

  /** Takes no step before {@code startNanos}, and completes after the last one. */
  CompletableFuture<?> takeSteps(long startNanos) {
    CompletableFuture<?> done = until(() -> loop.now() >= startNanos);
    for (MirrorPlan.Step step : plan.steps()) {
      done = done.thenCompose(_ -> awaitRounds()).thenCompose(_ -> take(step));
    }
    return done;
  }

  /** Lets users write to a source whose rounds cannot renew its lease. */
  void turnLeaseOff() {
    if (!stopped && !options.maxLag().orElseThrow().isZero()) {
      loop.note("MIRROR LEASE OFF");
      options = options.withMaxLag(Duration.ZERO);
      startServices();
    }
  }

  /** Tries once to repair the source's lost files from the standby. */
  CompletableFuture<?> repairSource(MirrorProcess host) {
    Epoch epoch = rounds.epoch();
    return host.run((events, process) ->
        new Mirror(options, events)
            .repair(
                epoch.source.connect(process), epoch.standby.connect(process), random.nextBoolean())
            .handle((result, failure) -> {
              loop.note("MIRROR REPAIR " + (failure == null ? result.files() : failure));
              if (failure != null && Futures.failureOf(failure).code() == ErrorCode.INTERNAL) {
                loop.violated("BUG", "a repair fails with " + failure);
              }
              return true;
            }));
  }

  /** The files that the standby's last round has lost. */
  List<String> lostAtStandby() {
    return losses.lost(rounds.epoch().standby, rounds.epoch().copy);
  }

  CompletableFuture<Boolean> awaitRepair() {
    return until(() -> lostAtStandby().isEmpty());
  }

  void stop() {
    stopped = true;
    processes().forEach(MirrorProcess::stop);
  }

  /** Waits for a round in the present direction, and in half of the cases into the next one. */
  private CompletableFuture<?> awaitRounds() {
    return until(() -> rounds.epoch().rounds > 0)
        .thenCompose(_ -> pause(3 * ttlNanos))
        .thenCompose(_ -> random.nextBoolean() ? awaitSnapshot() : completedFuture(true));
  }

  private CompletableFuture<Boolean> awaitSnapshot() {
    Map<String, Epoch.Content> snapshots = rounds.epoch().snapshots;
    int before = snapshots.size();
    return until(() -> snapshots.size() > before).thenCompose(_ -> pause(ttlNanos / 6));
  }

  private CompletableFuture<Boolean> take(MirrorPlan.Step step) {
    loop.note("MIRROR STEP " + step);
    taken.add(step.name());
    Epoch epoch = rounds.epoch();
    return switch (step) {
      case SWITCH -> switchOver(epoch);
      case DISASTER -> disaster(epoch);
      case DISASTER_IN_SWITCH -> {
        Futures.ignore(switchOver(epoch));
        yield pause(2 * ttlNanos).thenCompose(_ -> disaster(epoch));
      }
      case PROMOTE -> promote(epoch);
      case CHANGE_LEASE -> {
        options = options.withMaxLag(MirrorPlan.drawMaxLag(random, ttlNanos));
        startServices();
        yield awaitSnapshot();
      }
      case WIPE_STANDBY -> wipe(epoch.standby).thenCompose(_ -> useEmptyStandby());
      case WIPE_SOURCE ->
          wipe(epoch.source).thenCompose(_ -> disaster(epoch)).thenCompose(_ -> useEmptyStandby());
    };
  }

  /** Only a master that has applied its whole log can tell which chunks are lost. */
  private CompletableFuture<Boolean> wipe(MirroredDirectory side) {
    return until(side.world().checks().cluster::isNewest)
        .thenApply(_ -> {
          losses.wipe(side);
          return true;
        });
  }

  /** The switch is repeated until it succeeds, which it must not while files are missing. */
  private CompletableFuture<Boolean> useEmptyStandby() {
    Epoch epoch = rounds.epoch();
    if (random.nextBoolean()) {
      return until(() -> losses.hasNoticedWipe(epoch.standby)).thenCompose(_ -> switchOver(epoch));
    }
    int before = epoch.rounds;
    return until(() -> epoch.rounds > before).thenCompose(_ -> awaitRepair());
  }

  private CompletableFuture<Boolean> switchOver(Epoch epoch) {
    return end(
        epoch,
        (events, process) ->
            new Mirror(options, events)
                .switchOver(epoch.source.connect(process), epoch.standby.connect(process)));
  }

  private CompletableFuture<Boolean> disaster(Epoch epoch) {
    SimulatedWorld lost = epoch.source.world();
    sites.cutOff(lost);
    return promote(epoch)
        .thenCompose(_ -> pause(3 * ttlNanos))
        .whenComplete((_, _) -> sites.reconnect(lost));
  }

  /** Forcing never shortens the wait for a lease. It is needed if none is in force yet. */
  private CompletableFuture<Boolean> promote(Epoch epoch) {
    return end(
        epoch,
        (events, process) ->
            new Mirror(options, events).promote(epoch.standby.connect(process), /* force= */ true));
  }

  private CompletableFuture<Boolean> end(Epoch epoch, MirrorProcess.Command command) {
    return terminal
        .run(command)
        .whenComplete((_, _) -> {
          if (!rounds.epoch().source.equals(epoch.standby)) {
            loop.violated(
                MirrorScenario.PROGRESS,
                "a command succeeds without changing the roles: " + rounds);
          }
        });
  }

  private CompletableFuture<Boolean> pause(long maxNanos) {
    long end = loop.now() + random.nextLong(maxNanos);
    return until(() -> loop.now() >= end);
  }

  private CompletableFuture<Boolean> until(BooleanSupplier condition) {
    CompletableFuture<Boolean> met = new CompletableFuture<>();
    poll(condition, met);
    return met;
  }

  private void poll(BooleanSupplier condition, CompletableFuture<Boolean> met) {
    if (stopped) {
      return;
    }
    if (condition.getAsBoolean()) {
      met.complete(true);
    } else {
      loop.post(POLL_NANOS, "operator", () -> poll(condition, met));
    }
  }
}
