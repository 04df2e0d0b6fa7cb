package io.leasefs.simulator;

import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.history.FileHistory;
import io.leasefs.simulator.history.Linearizability;
import io.leasefs.simulator.mirror.MirrorScenario;
import io.leasefs.simulator.rules.CrashCheck;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Exemption;
import io.leasefs.simulator.runtime.SplitMixRandom;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Advances a scenario, and checks between its events what must always hold. */
final class CheckedLoop {
  /** The search budget for one file's linearizability check. */
  private static final long LINEARIZABILITY_STEPS = 100_000;

  /** Expensive conditions are evaluated once in this many events. */
  private static final int POLL_EVERY = 200;

  /** All invariants are checked once in this many events, besides the checks after each event. */
  private static final int CHECK_EVERY = 500;

  private static final int CRASH_CHECK_EVERY = 4_000;

  /**
   * A replica's transition triggers a crash check within this many events, subject to the next
   * limit.
   */
  private static final int SOON = 40;

  private static final int CRASH_CHECK_AT_MOST_EVERY = 2_000;

  private static final long CRASH_CHECKS = 0x6c65617365667338L;

  private final Scenario scenario;
  private final EventLoop loop;
  private final SimulatedWorld world;
  private final Random crashChecking;
  private final CrashCheck crashCheck;
  long histories;
  long undecided;
  private long nextCheck = CHECK_EVERY;
  private long nextCrashCheck = CRASH_CHECK_EVERY;
  private long lastCrashCheck;

  /** The server for the next crash check, or null for a random one. */
  private @Nullable ServerId nextCrashed;

  CheckedLoop(Scenario scenario) {
    this.scenario = scenario;
    this.loop = scenario.loop;
    this.world = scenario.world;
    this.crashChecking = new SplitMixRandom(scenario.seed ^ CRASH_CHECKS);
    this.crashCheck = new CrashCheck(loop, world.checks(), scenario.swarm, crashChecking);
  }

  /** Runs until the condition holds or the time has passed, and returns whether it holds. */
  boolean pass(long nanos, BooleanSupplier condition) {
    long limit = loop.now() + nanos;
    while (!loop.isOver() && !condition.getAsBoolean()) {
      if (!loop.step(limit)) {
        if (loop.isCut()) {
          check();
          linearizable();
          return false;
        }
        return condition.getAsBoolean();
      }
      if (loop.steps() >= nextCheck) {
        nextCheck = loop.steps() + CHECK_EVERY;
        check();
      }
      checkCrash();
    }
    return !loop.isOver();
  }

  private void checkCrash() {
    Optional<ServerId> turned = world.checks().replicas.turned();
    if (loop.steps() >= nextCrashCheck) {
      if (nextCrashed == null) {
        world.chunkServers().checkCrash(crashCheck, crashChecking);
      } else {
        world.chunkServers().checkCrash(crashCheck, nextCrashed);
      }
      nextCrashed = null;
      lastCrashCheck = loop.steps();
      nextCrashCheck = lastCrashCheck + CRASH_CHECK_EVERY;
    } else if (nextCrashed == null
        && turned.isPresent()
        && loop.steps() >= lastCrashCheck + CRASH_CHECK_AT_MOST_EVERY) {
      nextCrashed = turned.get();
      nextCrashCheck = Math.min(nextCrashCheck, loop.steps() + crashChecking.nextInt(SOON));
    }
  }

  /** Evaluates an expensive condition only periodically, and returns false in between. */
  BooleanSupplier periodically(BooleanSupplier condition) {
    long[] next = {loop.steps()};
    return () -> {
      if (loop.steps() < next[0]) {
        return false;
      }
      next[0] = loop.steps() + POLL_EVERY;
      return condition.getAsBoolean();
    };
  }

  /** Checks the invariants that must always hold. */
  void check() {
    world.check();
    scenario.mirror.ifPresent(MirrorScenario::check);
  }

  /** I8: checks that each file's history is linearizable. */
  void linearizable() {
    if (scenario.edited != null) {
      Optional<Boolean> verdict =
          scenario.edited.history.isLinearizable((int) LINEARIZABILITY_STEPS);
      histories++;
      if (verdict.isEmpty()) {
        leaveUndecided();
      } else if (loop.evaluates("I22", scenario.edited.history.hasAnswers()) && !verdict.get()) {
        loop.violated("I22", "no order explains the edited file:" + scenario.edited.history);
      }
    }
    for (FileHistory history : scenario.records.histories()) {
      Linearizability.Verdict verdict = Linearizability.check(history, LINEARIZABILITY_STEPS);
      histories++;
      switch (verdict.kind()) {
        case LINEARIZABLE -> {}
        case UNKNOWN -> leaveUndecided();
        case NOT_LINEARIZABLE -> loop.violated("I8", verdict.explanation());
      }
    }
  }

  private void leaveUndecided() {
    undecided++;
    loop.exempted(Exemption.I8_UNDECIDED);
  }
}
