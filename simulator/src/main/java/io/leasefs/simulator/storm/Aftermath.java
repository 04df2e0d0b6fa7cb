package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;
import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.chunkserver.replica.ReplicaCore;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.Heartbeat.Certainty;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.gc.RemovalReason;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.ToleranceRules;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.ClientStack;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Ends the faults, often except for one dead server, and checks that the cluster comes to rest, and
 * that every file has its content.
 */
final class Aftermath {
  static final String NAME = Driver.RECOVERY;

  private static final String LOST = "LOST";
  private static final long LIMIT_NANOS = 90 * SECOND;
  private static final long POLL_NANOS = 250 * MILLI;

  /** The master repeats unfinished work at least this often. */
  private static final long QUIET_NANOS = SECOND;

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
  private long lastOrdinalOfLoss;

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
    switch (driver.random.nextInt(5)) {
      case 0 -> readWithoutOneServer();
      case 1 -> {
        files.verify();
        deleteEverything();
      }
      default -> files.verify();
    }
  }

  private void heal() {
    driver.loop.note("HEAL");
    world.clientHosts().forEach(world::kill);
    world.masters().startAll();
    damage.awaitNotice();
    world.network().healAll();
    world.network().setRates(/* newLoss= */ 0, /* newDoubling= */ 0);
    survivors.forEach(world.disks()::repair);
    world.hosts().forEach(Host::thaw);
    survivors.forEach(ChunkNode::spare);
    ChunkNode victim = driver.pick(survivors);
    if (driver.random.nextInt(3) > 0
        && plan.servers() > plan.neededServers()
        && damage.loseForGood(victim)) {
      dead = victim;
      lastOrdinalOfLoss = world.read(StateView::lastApplied);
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
    for (int second = 1; second <= STARTING_SECONDS; second++) {
      driver.loop.post(second * SECOND, "undrain", () -> survivors.forEach(commands::undrainDisks));
    }
  }

  private void awaitRest() {
    driver.loop.evaluated(NAME);
    long start = driver.loop.now();
    long quietSince = start;
    long work = -1;
    while (driver.loop.now() - start < LIMIT_NANOS) {
      driver.pass(POLL_NANOS);
      long now = driver.loop.now();
      if (!drainOnlyTheDead() || work != world.checks().work()) {
        work = world.checks().work();
        quietSince = now;
      } else if (now - quietSince >= QUIET_NANOS) {
        if (unrest().isEmpty()) {
          return;
        }
        giveUpLostServer();
        quietSince = now;
      }
    }
    Inventory.without(dead, world)
        .lostBlock(Inventory.Sources.ALL)
        .ifPresent(block -> driver.fail(LOST, block + " is on no disk"));
    driver.fail(NAME, unrest().orElse("the master keeps logging operations or sending commands"));
  }

  private Optional<String> unrest() {
    return new RestRules(world, survivors).unrest().or(this::activeRebalance).or(this::wrongStatus);
  }

  private Optional<String> activeRebalance() {
    var report =
        newOperator()
            .router
            .askAdmin("rebalance", 0, admin -> admin.rebalance(Rebalance.Request.STATUS));
    return Optional.of(driver.await("the rebalance", report))
        .filter(found -> found.state().isActive())
        .map(found -> "a rebalance does not end: " + found);
  }

  private Optional<String> wrongStatus() {
    ClusterStatus status = status();
    if (!status.misplaced().equals(AdminApi.Misplaced.NONE) || status.tolerance().isEmpty()) {
      return Optional.of("the status is not that of a healthy cluster: " + status);
    }
    return new RestRules(world, survivors)
        .miscount(status)
        .or(() ->
            new ToleranceRules(driver.loop, world.checks().cluster)
                .counterexample(status.tolerance().get()));
  }

  private ClusterStatus status() {
    return driver.await("the status", newOperator().router.askAdmin("status", 0, AdminApi::status));
  }

  private ClientStack newOperator() {
    return driver.newClient(Driver.User.OPERATOR);
  }

  /** Every chunk survives the loss of one server, and the status must come to count that loss. */
  private void readWithoutOneServer() {
    world.kill(driver.pick(survivors).host());
    files.verify();
    long limit = driver.loop.now() + LIMIT_NANOS;
    while (true) {
      ClusterStatus status = status();
      Optional<String> problem = new RestRules(world, survivors).miscount(status);
      if (problem.isEmpty()) {
        return;
      }
      driver.require(NAME, driver.loop.now() < limit, problem.get());
      driver.pass(POLL_NANOS);
    }
  }

  /** No fault strikes meanwhile, so the leader knows why the replicas have no chunk. */
  private void deleteEverything() {
    ClientStack operator = newOperator();
    List<FilePath> paths = new ArrayList<>();
    for (FilePath directory : StormFiles.DIRECTORIES) {
      if (world.read(view -> view.exists(directory))) {
        paths.addAll(world.read(view -> Needs.snapshots(view, directory)));
        paths.add(directory);
      }
    }
    paths.forEach(path -> driver.await("deleting " + path, operator.deleteTree(path)));
    driver.await(
        "emptying the trash",
        operator.router.change("empty", (master, id) -> master.emptyTrash(id, 0)));
    long expired = expiredInQuarantine();
    awaitRest();
    driver.require(
        NAME, expiredInQuarantine() == expired, "replicas of purged chunks wait in quarantine");
  }

  private long expiredInQuarantine() {
    return driver
        .loop
        .coverage()
        .removed()
        .getOrDefault(RemovalReason.QUARANTINE_EXPIRED.label(), 0L);
  }

  /**
   * An open chunk of the lost server waits for the command that the status names if its only other
   * certain member has restarted. So does one that a client's last request has placed on that
   * server, if its other members restart before they have a replica.
   */
  private void giveUpLostServer() {
    ChunkNode lost = dead;
    if (lost != null
        && world.chunks().stream()
            .filter(chunk -> !chunk.isSealed())
            .filter(chunk -> chunk.handle().value() > lastOrdinalOfLoss || hasLoneRestarted(chunk))
            .anyMatch(chunk -> chunk.active().memberAt(lost.id()).isPresent())) {
      world.masters().drain(lost, /* undo= */ false);
    }
  }

  private boolean hasLoneRestarted(ChunkEntry chunk) {
    List<ReplicaCore> certain =
        survivors.stream()
            .flatMap(node -> node.copyOf(chunk.handle()).stream())
            .map(ChunkServer.Copy::core)
            .filter(core -> chunk.active().members().stream().anyMatch(core.self()::isSameReplica))
            .filter(core -> core.certainty() == Certainty.CERTAIN)
            .toList();
    return certain.size() == 1 && certain.getFirst().hasRestarted();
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
}
