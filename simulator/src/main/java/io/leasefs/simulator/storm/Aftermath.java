package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.namespace.FileEntry;
import io.leasefs.simulator.rules.ConvergenceRules;
import io.leasefs.simulator.rules.StripeRules;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Ends the faults, often except for one dead server, and checks that every file returns to its full
 * redundancy and has its content.
 */
final class Aftermath {
  static final String NAME = Driver.RECOVERY;

  private static final String LOST = "LOST";
  private static final int LIMIT_SECONDS = 90;

  /** Servers take no command while they start, so disks are undrained in each of these. */
  private static final int STARTING_SECONDS = 3;

  private final Driver driver;
  private final SimulatedWorld world;
  private final StormPlan plan;
  private final Damage damage;
  private final Commands commands;
  private final StormFiles files;
  private final List<ChunkNode> survivors;
  private @Nullable ChunkNode dead;

  Aftermath(Driver driver, StormPlan plan, Damage damage, Commands commands, StormFiles files) {
    this.driver = driver;
    this.world = driver.world;
    this.plan = plan;
    this.damage = damage;
    this.commands = commands;
    this.files = files;
    this.survivors = new ArrayList<>(world.chunkServers().nodes());
  }

  void run() {
    heal();
    awaitRest();
    files.verify();
  }

  private void heal() {
    driver.loop.note("HEAL");
    world.clientHosts().forEach(world::kill);
    world.masters().startAll();
    damage.awaitNotice();
    world.network().healAll();
    survivors.forEach(world.disks()::repair);
    world.hosts().forEach(Host::thaw);
    survivors.forEach(ChunkNode::spare);
    ChunkNode victim = driver.pick(survivors);
    if (driver.random.nextInt(3) > 0
        && plan.servers() > plan.neededServers()
        && damage.loseForGood(victim)) {
      dead = victim;
      survivors.remove(victim);
    }
    // Otherwise the disks that are out of service must return by themselves.
    boolean restartsFailed = driver.random.nextBoolean();
    for (ChunkNode node : survivors) {
      if (restartsFailed || node.stores().stream().anyMatch(disk -> disk.health().needsRestart())) {
        world.disks().stopIfFailed(node);
      }
    }
    survivors.forEach(world.chunkServers()::restart);
  }

  private void awaitRest() {
    driver.loop.evaluated(NAME);
    String problem = "a drain cannot be undone";
    for (int second = 0; second < LIMIT_SECONDS; second++) {
      driver.pass(SECOND);
      if (second < STARTING_SECONDS) {
        survivors.forEach(commands::undrainDisks);
      }
      if (drainOnlyTheDead() && second > 0) {
        problem = unrest();
        if (problem == null) {
          return;
        }
      }
    }
    Inventory.without(dead, world)
        .lostBlock(Inventory.Sources.ALL)
        .ifPresent(block -> driver.fail(LOST, block + " is on no disk"));
    driver.fail(NAME, problem);
  }

  /** Returns whether there was nothing to change. */
  private boolean drainOnlyTheDead() {
    boolean done = true;
    for (ChunkNode node : world.chunkServers().nodes()) {
      if (world.masters().isDraining(node) != (node == dead)) {
        world.masters().drain(node, /* undo= */ node != dead);
        done = false;
      }
    }
    return done;
  }

  /** Describes work that the cluster has yet to do, or returns null. */
  private @Nullable String unrest() {
    for (ChunkEntry chunk : Inventory.chunks(world)) {
      String problem = unrest(chunk);
      if (problem != null) {
        return problem;
      }
    }
    return world.checks().convergence.ownerless();
  }

  private @Nullable String unrest(ChunkEntry chunk) {
    ChunkHandle handle = chunk.handle();
    boolean coded = world.state().read(view -> view.stripes().of(handle)).isPresent();
    Optional<FileEntry> file = world.state().read(view -> view.stripes().liveFile(chunk));
    if (!coded && file.isEmpty()) {
      return null; // retained for a writer, or about to be purged
    }
    List<Member> members = chunk.active().members();
    if (!chunk.isSealed()
        || chunk.pending().isPresent()
        || !chunk.learners().isEmpty()
        || members.size()
            != (coded ? 1 : Math.min(file.orElseThrow().replication(), survivors.size()))
        || world.state().read(view -> StripeRules.awaitsRemoval(view.stripes(), handle))) {
      return (coded ? "a member of a stripe" : "a chunk") + " is not at rest: " + chunk;
    }
    ConvergenceRules rules = world.checks().convergence;
    String difference = rules.difference(handle, members);
    return difference != null ? difference : rules.damage(handle, members);
  }
}
