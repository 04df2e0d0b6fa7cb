package io.leasefs.simulator.liveness;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.runtime.Host;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** Injects the faults of {@link Step}, and never undoes them. */
final class PermanentFaults {
  private static final long DAY_MILLIS = 86_400_000;

  /** Longer than the default of {@code disk.timeout}. */
  private static final long MAX_OFF_NANOS = 150 * Driver.SECOND;

  private static final long PAUSE_NANOS = 130 * Driver.SECOND;

  private final Driver driver;
  private final SimulatedWorld world;
  private final EventLoop loop;
  private final Random random;
  private final Survivors survivors;
  private final List<Consumer<Host>> blocks = new ArrayList<>();

  PermanentFaults(Driver driver, Survivors survivors) {
    this.driver = driver;
    this.world = driver.world;
    this.loop = driver.loop;
    this.random = driver.random;
    this.survivors = survivors;
  }

  void loseServer() {
    ChunkNode node = driver.pick(survivors.running());
    if (random.nextBoolean()) {
      world.kill(node.host());
    } else {
      world.power().cut(node);
    }
  }

  /** Always leaves a quorum. */
  void loseMaster() {
    if (runningMasters().size() == 3) {
      world.kill(world.masters().any());
    }
  }

  void breakDisk(Set<SimulatedDisk.Operation> failing) {
    ChunkNode node = driver.pick(survivors.running());
    world.disks().breakDisk(node, driver.pick(node.stores()).diskId(), failing);
  }

  /** Tells {@code wasOff} for how many nanoseconds the power was gone, before it returns. */
  void cutPower(LongConsumer wasOff) {
    if (random.nextBoolean()) {
      loseMaster();
    }
    List<Host> masters = runningMasters();
    List<ChunkNode> nodes = new ArrayList<>(survivors.running());
    nodes.forEach(world.power()::cut);
    masters.forEach(world::kill);
    world.clientHosts().forEach(world::kill);
    if (random.nextInt(4) > 0) {
      nodes.remove(driver.pick(nodes));
    }
    long offNanos = random.nextBoolean() ? random.nextLong(MAX_OFF_NANOS) : 0;
    driver.pass(offNanos);
    wasOff.accept(offNanos);
    masters.forEach(world.masters()::start);
    for (ChunkNode node : nodes) {
      driver.pass(random.nextLong(Driver.SECOND));
      if (node.canStart()) {
        world.chunkServers().start(node);
      }
    }
  }

  void pauseStorage() {
    List<ChunkNode> nodes =
        random.nextBoolean() ? survivors.running() : List.of(driver.pick(survivors.running()));
    for (ChunkNode node : nodes) {
      loop.note("PAUSE of the disks of " + node.id());
      requireNonNull(node.host().process()).stallDisk(PAUSE_NANOS);
    }
    try {
      hang(nodes.stream().flatMap(node -> node.stores().stream()).toList());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * A server measures a hang by its unfinished calls, and a simulated call takes no time. So the
   * whole pause passes inside one call to each of the disks.
   */
  private void hang(List<ChunkStore> stores) throws IOException {
    if (stores.isEmpty()) {
      driver.pass(PAUSE_NANOS);
    } else {
      stores.getFirst().progress().run(() -> hang(stores.subList(1, stores.size())));
    }
  }

  /** Connections are refused, as at an outdated address, or dropped, as by a firewall. */
  void makeUnreachable() {
    boolean refused = random.nextBoolean();
    for (int left = random.nextInt(3) == 0 ? 2 : 1; left > 0; left--) {
      ChunkNode node = driver.pick(survivors.running());
      loop.note("UNREACHABLE " + node.id() + (refused ? ", refused" : ", dropped"));
      survivors.unreachable.add(node.id());
      blocks.add(other -> block(other, node.host(), refused));
    }
    world.hosts().forEach(this::blockConnections);
  }

  /** Keeps a host, which may be new, from reaching the unreachable servers. */
  void blockConnections(Host from) {
    blocks.forEach(block -> block.accept(from));
  }

  private void block(Host from, Host to, boolean refused) {
    if (from.role() == Host.Role.MASTER || from == to) {
      return;
    }
    if (refused) {
      world.network().refuse(from, to);
    } else {
      world.network().cut(from, to);
    }
  }

  /** A master may also restart with its wrong clock, so that its process sees no jump. */
  void setWrongClock() {
    Host host =
        random.nextInt(4) == 0 ? driver.pick(survivors.running()).host() : world.masters().any();
    long millis = random.nextInt(3) == 0 ? -DAY_MILLIS : DAY_MILLIS;
    loop.note("WALL STEP of " + host + " by " + millis + " ms");
    host.setWallStep(millis);
    loop.evaluated(ExpiryRules.NAME);
    if (runningMasters().contains(host) && random.nextBoolean()) {
      loop.reached(Situation.START_WITH_WRONG_CLOCK.name());
      world.kill(host);
      world.masters().start(host);
    }
  }

  void keepChangingLeaders() {
    world.masters().stepDown();
    world.masters().leadAgain();
    loop.post(
        random.nextLong(15 * Driver.SECOND, 25 * Driver.SECOND),
        "election",
        this::keepChangingLeaders);
  }

  private List<Host> runningMasters() {
    return world.masters().hosts().stream().filter(host -> host.process() != null).toList();
  }
}
