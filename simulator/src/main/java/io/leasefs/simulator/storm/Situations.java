package io.leasefs.simulator.storm;

import static io.leasefs.simulator.workload.Driver.MILLI;
import static io.leasefs.simulator.workload.Driver.SECOND;

import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.disk.SimulatedDisk;
import io.leasefs.simulator.runtime.SecondDisk;
import io.leasefs.simulator.workload.Driver;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;

/**
 * Steers a healthy cluster into a {@link Situation}. A step that the cluster does not take in time
 * is skipped, because the storm's checks must hold whatever came of it.
 */
final class Situations {
  private static final long STEP_NANOS = 4 * SECOND;

  private final Driver driver;
  private final SimulatedWorld world;
  private final Random random;
  private final Outages outages;
  private final Damage damage;
  private final Commands commands;
  private final Writers writers;

  Situations(Driver driver, Outages outages, Damage damage, Commands commands, Writers writers) {
    this.driver = driver;
    this.world = driver.world;
    this.random = driver.random;
    this.outages = outages;
    this.damage = damage;
    this.commands = commands;
    this.writers = writers;
  }

  void produce(Situation situation) {
    driver.loop.note("SITUATION " + situation);
    switch (situation) {
      case OCCUPIED_SERVERS -> occupyServers();
      case PARTIAL_COPY -> copyInPart();
      case LOST_SEAL -> loseSeal();
      case EARLY_LOSS -> loseMemberEarly();
      case SHARED_CHUNK -> copyOnWrite();
      case UNKNOWN_CHUNK -> forgetChunk();
      case RETURNING_DISK -> returnDisk();
    }
    world.chunkServers().nodes().forEach(outages::restartLater);
  }

  private void occupyServers() {
    Target target = newChunkOfTwoReplicas();
    List<ChunkNode> former = new ArrayList<>();
    while (former.size() < 2 && !target.others().isEmpty()) {
      ChunkNode member = target.members().getLast();
      kill(member);
      former.add(member);
      await(() -> !target.members().contains(member));
    }
    target.others().forEach(this::kill);
    boolean writes = random.nextInt(3) == 0;
    if (writes) {
      writers.write(target.file);
      await(target.file::isWritable);
    } else if (random.nextBoolean()) {
      former.forEach(node -> damage.flipBit(node, target.dataFile()));
    }
    kill(target.members().getLast());
    if (writes) {
      writers.write(target.file);
    }
    driver.pass(2 * SECOND);
    int live = world.liveServers();
    former.forEach(world.chunkServers()::restart);
    if (random.nextBoolean()) {
      // A leader readmits replicas only from servers that have registered in its own term.
      await(() -> world.liveServers() >= live + former.size());
      outages.deposeLeader();
    }
    driver.pass(random.nextLong(STEP_NANOS));
  }

  private void copyInPart() {
    Target target = newChunkOfTwoReplicas();
    ChunkNode intact = target.members().getLast();
    kill(intact);
    damage.flipBit(target.members().getFirst(), target.dataFile());
    world.masters().drain(intact, /* undo= */ false);
    driver.pass(2 * STEP_NANOS, () -> !target.members().contains(intact));
  }

  private void loseSeal() {
    Target target = newChunk(/* staysOpen= */ true);
    List<ChunkNode> members = target.members();
    ChunkNode late = members.getLast();
    SimulatedDisk.Image unsealed = late.disk().image();
    Futures.ignore(writers.seal(target.file));
    await(() -> target.entry().filter(ChunkEntry::isSealed).isPresent());
    driver.pass(200 * MILLI);
    kill(late);
    damage.loseWritesSince(late, unsealed);
    world.chunkServers().restart(late);
    if (random.nextBoolean()) {
      target.others().forEach(this::kill);
      members.subList(1, members.size() - 1).forEach(this::kill);
    }
    driver.pass(STEP_NANOS);
  }

  private void loseMemberEarly() {
    Set<ChunkHandle> before = stripeMembers();
    await(() -> !before.containsAll(stripeMembers()));
    List<ChunkEntry> added =
        world.chunks().stream()
            .filter(chunk -> isCoded(chunk) && !before.contains(chunk.handle()))
            .toList();
    if (!added.isEmpty()) {
      kill(world.chunkServers().node(added.getLast().active().members().getFirst().server()));
      outages.deposeLeader();
      driver.pass(STEP_NANOS);
    }
  }

  private Set<ChunkHandle> stripeMembers() {
    Set<ChunkHandle> members = new HashSet<>();
    world.chunks().stream().filter(this::isCoded).forEach(one -> members.add(one.handle()));
    return members;
  }

  private boolean isCoded(ChunkEntry chunk) {
    return world.stripeOf(chunk).isPresent();
  }

  /** The write must succeed, because one member is spared, and two servers can store the copy. */
  private void copyOnWrite() {
    Target target = newChunk(/* staysOpen= */ false);
    StormFile clone = driver.await("cloning", commands.cloneOf(target.file));
    List<ChunkNode> members = target.members();
    int most = Math.min(members.size() - 1, world.liveServers() - 2);
    List<ChunkNode> unable = members.subList(0, random.nextInt(most + 1));
    for (ChunkNode node : unable) {
      if (random.nextBoolean()) {
        kill(node);
      } else {
        world.disks().fill(node);
      }
    }
    driver.pass(random.nextLong(2 * SECOND));
    List<ChunkHandle> before = world.chunks().stream().map(ChunkEntry::handle).toList();
    boolean damagedFirst = unable.isEmpty() && members.size() > 2 && random.nextBoolean();
    if (damagedFirst) {
      damage.flipBit(members.getLast(), target.dataFile());
    }
    // The master may replace the replica that refused before the writer reports the refusal.
    AtomicBoolean mayRefuse = new AtomicBoolean();
    driver
        .failureOf(
            "a copy on write",
            writers.overwrite(random.nextBoolean() ? clone : target.file),
            () -> mayRefuse.set(mayRefuse.get() || hasCopyOn(unable, before)))
        .filter(why -> why.code() != ErrorCode.NO_SPACE || !mayRefuse.get())
        .ifPresent(
            why -> driver.fail(Aftermath.NAME, "a copy on write fails: " + why.getMessage()));
    unable.forEach(world.disks()::restoreCapacity);
    if (!damagedFirst) {
      strikeSharedBlocks(target, members.getLast(), clone);
    }
  }

  /** If the server's disk can reflink, its original and its copy now have most blocks in common. */
  private void strikeSharedBlocks(Target target, ChunkNode node, StormFile clone) {
    if (random.nextBoolean()) {
      damage.flipBit(node, target.dataFile());
      return;
    }
    world.disks().fill(node);
    writers.write(target.file);
    writers.write(clone);
    driver.pass(random.nextLong(SECOND));
    if (random.nextBoolean()) {
      kill(node);
      world.chunkServers().restart(node);
      driver.pass(SECOND);
    }
    world.disks().restoreCapacity(node);
  }

  /** A copy may still fit on a disk that is nearly full, which then refuses overwrites. */
  private boolean hasCopyOn(List<ChunkNode> nodes, List<ChunkHandle> before) {
    return world.chunks().stream()
        .filter(chunk -> !before.contains(chunk.handle()))
        .anyMatch(
            copy -> nodes.stream().anyMatch(node -> copy.active().memberAt(node.id()).isPresent()));
  }

  private void forgetChunk() {
    Target target = newChunk(/* staysOpen= */ true);
    ChunkNode node = target.members().getLast();
    addSecondDisk(node);
    boolean onFirstDisk = target.diskAt(node) == node.stores().getFirst();
    kill(node);
    writers.restart();
    commands.delete(target.file.path());
    driver.pass(3 * STEP_NANOS, () -> target.entry().isEmpty());
    outages.deposeLeader();
    world.chunkServers().restart(node);
    driver.pass(SECOND);
    if (random.nextBoolean()) {
      commands.clearQuarantine();
    } else {
      commands.drainDisk(node, onFirstDisk ? ChunkNode.FIRST_DISK : SecondDisk.PATH);
    }
    driver.pass(STEP_NANOS);
  }

  private void returnDisk() {
    Target target = newChunk(/* staysOpen= */ false);
    ChunkNode node = target.members().getLast();
    addSecondDisk(node);
    ChunkStore first = target.diskAt(node);
    ChunkStore second =
        node.stores().stream().filter(disk -> disk != first).findAny().orElseThrow();
    await(() -> first.packed(target.chunk) != null);
    target.others().forEach(this::kill);
    world.disks().timeOut(node, List.of(first));
    await(() -> second.chunk(target.chunk).isPresent());
    driver.pass(random.nextLong(2 * SECOND));
    if (random.nextInt(3) > 0) {
      world.disks().timeOut(node, List.of(second));
    }
    driver.pass(3 * STEP_NANOS, () -> first.health().failure().isEmpty());
  }

  private void addSecondDisk(ChunkNode node) {
    if (node.stores().size() == 1) {
      driver.await("adding a disk", world.disks().change(node, DiskChange.ADD, SecondDisk.PATH));
    }
  }

  private Target newChunk(boolean staysOpen) {
    var created = writers.create(StormFiles.PLAIN, Writers.UNPACKED_BYTES, staysOpen);
    return new Target(world, driver.await("writing", created));
  }

  private Target newChunkOfTwoReplicas() {
    Target target = newChunk(/* staysOpen= */ false);
    driver.await("setting the replication", commands.setReplication(target.file, 2));
    await(() -> target.members().size() == 2);
    driver.pass(500 * MILLI); // for the deletion of a third replica
    return target;
  }

  private void kill(ChunkNode node) {
    world.kill(node.host());
  }

  private void await(BooleanSupplier step) {
    driver.pass(STEP_NANOS, step);
  }
}
