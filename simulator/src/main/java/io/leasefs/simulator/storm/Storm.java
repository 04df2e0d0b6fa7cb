package io.leasefs.simulator.storm;

import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.log.Operation;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Chooses which fault strikes which server, and when. */
final class Storm {
  private final Driver driver;
  private final StormPlan plan;
  private final Timers timers;
  private final Injector injector;
  private final int maxFaults;
  private final List<String> struck = new ArrayList<>();
  private final Set<ReplicaId> copies = new HashSet<>();
  private int timedFaults;

  Storm(Driver driver, StormPlan plan, Timers timers, Injector injector, int maxFaults) {
    this.driver = driver;
    this.plan = plan;
    this.timers = timers;
    this.injector = injector;
    this.maxFaults = maxFaults;
  }

  void run() {
    driver.world.masters().onProposal((_, operation) -> proposed(operation));
    driver.world.checks().observeCopies(this::copyOrdered);
    long end = driver.loop.now() + plan.stormNanos();
    while (driver.loop.now() < end) {
      driver.pass(driver.random.nextLong(2 * plan.faultEveryNanos()));
      strike(driver.pick(plan.faults()), anyServer());
    }
    timers.cancelAll();
  }

  /** The kinds of the faults so far, in order. */
  List<String> struck() {
    return List.copyOf(struck);
  }

  /** May strike the server that a decision concerns, while the decision is carried out. */
  private void proposed(Operation operation) {
    Random random = driver.random;
    ServerId server = subjectOf(operation);
    boolean rare =
        operation instanceof Operation.ReserveCopy
            || (operation instanceof Operation.OrderReplica one && one.replaces().isPresent());
    if (server != null && timedFaults < plan.timedFaults() && random.nextInt(rare ? 2 : 8) == 0) {
      timedFaults++;
      ChunkNode node =
          random.nextInt(3) > 0 ? driver.world.chunkServers().node(server) : anyServer();
      timers.after(
          random.nextLong(4 * plan.wireNanos() + plan.logNanos()),
          () -> strike(random.nextBoolean() ? Fault.KILL : driver.pick(plan.faults()), node));
    }
  }

  /** May change the file of a chunk that is being copied or encoded. */
  private void copyOrdered(Heartbeat.CopyCommand command) {
    if (!plan.faults().contains(Fault.WRITE)
        || !copies.add(command.learner().replica())
        || driver.random.nextInt(3) > 0) {
      return;
    }
    ChunkHandle chunk =
        command
            .original()
            .orElse(
                command
                    .rebuild()
                    .filter(Erasure.Rebuild::encodes)
                    .map(parity -> driver.pick(parity.from().sources()).chunk())
                    .orElse(command.chunk()));
    timers.after(
        driver.random.nextLong(4 * plan.wireNanos()),
        () -> {
          if (struck.size() < maxFaults) {
            injector
                .disturb(chunk, /* deletes= */ driver.random.nextInt(5) == 0)
                .ifPresent(fault -> record(fault, "chunk " + chunk));
          }
        });
  }

  private @Nullable ServerId subjectOf(Operation operation) {
    return switch (operation) {
      case Operation.OrderReplica order -> order.place().server();
      case Operation.JoinReplica join -> join.server();
      case Operation.RemoveReplica remove -> remove.server();
      case Operation.ReadmitReplica readmit -> readmit.replica().member().server();
      case Operation.ReserveCopy reserve -> driver.pick(reserve.placements()).server();
      case Operation.StripeOperation _, Operation.ReplaceChunk _ -> anyServer().id();
      default -> null;
    };
  }

  private void strike(Fault fault, ChunkNode node) {
    if (struck.size() < maxFaults && injector.inject(fault, node)) {
      record(fault, node.id().name());
    }
  }

  private void record(Fault fault, String where) {
    driver.loop.note("FAULT " + fault + " " + where);
    struck.add(fault.name());
  }

  private ChunkNode anyServer() {
    return driver.pick(driver.world.chunkServers().nodes());
  }
}
