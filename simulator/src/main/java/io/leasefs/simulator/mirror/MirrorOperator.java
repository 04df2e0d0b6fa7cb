package io.leasefs.simulator.mirror;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.leasefs.client.edge.Futures;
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
  private final Random random;
  private final long ttlNanos;
  private final List<MirrorProcess> services = new ArrayList<>();
  private final MirrorProcess terminal;
  private final List<String> taken = new ArrayList<>();
  private MirrorOptions options;
  private boolean stopped;

  MirrorOperator(EventLoop loop, Sites sites, MirrorPlan plan, RoundRules rounds, Random random) {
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
          service.run(
              (events, process) ->
                  new Mirror(options, events)
                      .run(first.source.connect(process), first.standby.connect(process))
                      .whenComplete(
                          (_, failure) ->
                              loop.violated(
                                  MirrorScenario.PROGRESS,
                                  service.host + " gives up: " + failure)));
    }
  }

  /** Completes after the last step. */
  CompletableFuture<?> takeSteps() {
    CompletableFuture<?> done = completedFuture(true);
    for (MirrorPlan.Step step : plan.steps()) {
      done = done.thenCompose(_ -> awaitRounds()).thenCompose(_ -> take(step));
    }
    return done;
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
    };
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
        .whenComplete(
            (_, _) -> {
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
