package io.leasefs.simulator.world;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.Member;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ClusterView;
import io.leasefs.simulator.runtime.Swarm;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/** Cuts the power of chunkservers, and knows when the durability guarantee allows that. */
public final class PowerFailures {

  private record Replica(ChunkHandle chunk, Member member) {}

  private final Swarm swarm;
  private final Checks checks;
  private final Machines machines;
  private final SimulatedMasters masters;
  private final SimulatedChunkServers chunkServers;

  /** The newest version that each replica can have started before it last lost power. */
  private final Map<Replica, Long> lostIn = new HashMap<>();

  PowerFailures(
      Swarm swarm,
      Checks checks,
      Machines machines,
      SimulatedMasters masters,
      SimulatedChunkServers chunkServers) {
    this.swarm = swarm;
    this.checks = checks;
    this.machines = machines;
    this.masters = masters;
    this.chunkServers = chunkServers;
  }

  /** Cuts a chunkserver's power. Its disk keeps the fsynced data and a random part of the rest. */
  public void cut(ChunkNode node) {
    cut(node, node.disk::cutPower);
  }

  /**
   * Cuts the power of all chunkservers, which may take acknowledged writes from every replica.
   *
   * @param keepChance the probability that an unsynced change survives on a disk
   */
  public void cutAll(DoubleSupplier keepChance) {
    chunkServers
        .nodes()
        .forEach(node -> cut(node, () -> node.disk.cutPower(keepChance.getAsDouble())));
    checks.acknowledgements.allForget();
  }

  private void cut(ChunkNode node, Runnable loseUnsynced) {
    if (swarm.cutsInTurn()) {
      replicasOf(node)
          .forEach((chunk, member) ->
              lostIn.put(new Replica(chunk.handle(), member), chunk.lastVersion()));
    }
    node.boot++;
    machines.powerOff(node.host);
    loseUnsynced.run();
    if (swarm.durability() != Durability.SYNCED) {
      checks.acknowledgements.forgets(node.id);
      checks.creations.lostPower(
          node.id,
          masters.state().read(StateView::lastApplied),
          masters.state().read(StateView::reservedCopies),
          node.disk);
    }
  }

  /**
   * Returns whether the files' durability guarantee survives a power failure of this machine now.
   * Unsynced data is safe while one member's kernel has not restarted (I6), because from its
   * version start on, each member's kernel holds everything acknowledged. A member that has lost
   * power counts again only in a version begun after the failure, not in an earlier one that
   * becomes active later.
   */
  public boolean mayCut(ChunkNode node) {
    if (swarm.cutsInTurn() && masters.areSeveral() && !masters.group().isApplied()) {
      return false; // the visible state may lack chunks that depend on this server
    }
    return !swarm.cutsInTurn()
        || replicasOf(node).keySet().stream()
            // The members of a stripe are synced.
            .filter(
                chunk -> masters.state().read(view -> view.stripes().of(chunk.handle())).isEmpty())
            .filter(chunk ->
                chunk.active().memberAt(node.id).isPresent() || chunk.pending().isPresent())
            .allMatch(chunk ->
                // Any of them may seed the next version, so all the others must have all data.
                chunk.pending().isPresent()
                    ? othersOf(node, chunk).allMatch(member -> keeps(chunk, member))
                    : othersOf(node, chunk).anyMatch(member -> keeps(chunk, member)));
  }

  private static Stream<Member> othersOf(ChunkNode node, ChunkEntry chunk) {
    Stream<Member> coming = chunk.learners().stream().map(ChunkEntry.Learner::member);
    return Stream.concat(
            chunk.active().members().stream(),
            chunk.pending().isPresent() ? coming : Stream.empty())
        .filter(member -> !member.server().equals(node.id));
  }

  private boolean keeps(ChunkEntry chunk, Member member) {
    // That server's data may also be corrupted.
    boolean mayBeCorrupt =
        swarm.faults().contains(Swarm.Fault.BIT_FLIP)
            && member.server().equals(chunkServers.unlucky().id);
    return !mayBeCorrupt
        && lostIn.getOrDefault(new Replica(chunk.handle(), member), 0L) < chunk.active().version();
  }

  /** Returns the server's replicas according to the log, both members and learners. */
  private Map<ChunkEntry, Member> replicasOf(ChunkNode node) {
    Map<ChunkEntry, Member> copies = new LinkedHashMap<>();
    for (ChunkEntry chunk : masters.state().read(ClusterView::chunksIn)) {
      chunk.active().memberAt(node.id).ifPresent(member -> copies.put(chunk, member));
      chunk.learners().stream()
          .map(ChunkEntry.Learner::member)
          .filter(member -> member.server().equals(node.id))
          .forEach(member -> copies.put(chunk, member));
    }
    return copies;
  }
}
