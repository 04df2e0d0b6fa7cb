package io.leasefs.simulator.storm;

import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.Member;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The replicas on the disks of some machines, and whether all blocks can be had from them. */
final class Inventory {
  /** The replicas that may supply a block. */
  enum Sources {
    MEMBERS,
    /** Also whole former replicas on servers that are down, which the master can readmit. */
    MEMBERS_AND_ABSENT,
    ALL
  }

  private final SimulatedWorld world;
  private final List<StoredReplica> replicas;

  private Inventory(SimulatedWorld world, List<StoredReplica> replicas) {
    this.world = world;
    this.replicas = replicas;
  }

  /** Scans all machines but one. */
  static Inventory without(@Nullable ChunkNode node, SimulatedWorld world) {
    List<StoredReplica> replicas = new ArrayList<>();
    for (ChunkNode other : world.chunkServers().nodes()) {
      if (other != node) {
        replicas.addAll(DiskScan.of(other, world.terms()));
      }
    }
    return new Inventory(world, replicas);
  }

  /** Adds what this machine holds now. */
  Inventory with(ChunkNode node) {
    List<StoredReplica> all = new ArrayList<>(replicas);
    all.addAll(DiskScan.of(node, world.terms()));
    return new Inventory(world, all);
  }

  boolean hasUnknownDamage() {
    return replicas.stream().anyMatch(StoredReplica::hasUnknownDamage);
  }

  /**
   * Whether each chunk that is open or changing would keep its acknowledged writes without this
   * server. Every member has them. During a reconfiguration any member may become the seed, so all
   * others must then be sound.
   */
  boolean holdsOpenChunksOf(ChunkNode node) {
    for (ChunkEntry chunk : world.chunks()) {
      if (!isOpen(chunk)) {
        continue;
      }
      List<Member> others =
          chunk.active().members().stream().filter(one -> !one.server().equals(node.id())).toList();
      long sound = others.stream().filter(member -> isSound(chunk, member)).count();
      if (sound == 0 || (chunk.pending().isPresent() && sound < others.size())) {
        return false;
      }
    }
    return true;
  }

  private static boolean isOpen(ChunkEntry chunk) {
    return !chunk.isSealed() || chunk.pending().isPresent();
  }

  private boolean isSound(ChunkEntry chunk, Member member) {
    return !chunk.isReplaced(member)
        && replicas.stream()
            .filter(replica -> replica.chunk().equals(chunk.handle()))
            .filter(replica -> replica.node().id().equals(member.server()))
            .filter(replica -> replica.report().replica().equals(member.replica()))
            .filter(replica -> replica.report().accepted() >= chunk.active().version())
            .anyMatch(StoredReplica::isCertain);
  }

  /** Names a block of a sealed chunk that these sources can neither supply nor compute. */
  Optional<String> lostBlock(Sources sources) {
    for (ChunkEntry chunk : world.chunks()) {
      if (isOpen(chunk) || world.read(view -> view.stripes().liveFile(chunk)).isEmpty()) {
        continue;
      }
      for (int block = 0; block < ReplicaProbe.blocks(chunk); block++) {
        if (!has(sources, chunk, block) && !canCompute(sources, chunk, block)) {
          return Optional.of("block " + block + " of chunk " + chunk.handle());
        }
      }
    }
    return Optional.empty();
  }

  private boolean canCompute(Sources sources, ChunkEntry chunk, int block) {
    Optional<Stripe> stripe = world.stripeOf(chunk);
    List<ChunkEntry> members = world.read(view -> view.stripes().members(chunk.handle()));
    return stripe.isPresent()
        && members.stream().filter(member -> !has(sources, member, block)).count()
            <= stripe.get().scheme().parity();
  }

  private boolean has(Sources sources, ChunkEntry chunk, int block) {
    return block >= ReplicaProbe.blocks(chunk)
        || replicas.stream()
            .filter(replica -> replica.chunk().equals(chunk.handle()))
            .filter(replica -> replica.report().seal().equals(chunk.seal()))
            .anyMatch(replica -> replica.intact().get(block) && isAmong(sources, chunk, replica));
  }

  private static boolean isAmong(Sources sources, ChunkEntry chunk, StoredReplica replica) {
    return switch (sources) {
      case MEMBERS -> isCurrent(chunk, replica) && isMember(chunk, replica);
      case MEMBERS_AND_ABSENT ->
          isCurrent(chunk, replica) && (isMember(chunk, replica) || isAbsent(chunk, replica));
      case ALL -> true;
    };
  }

  private static boolean isCurrent(ChunkEntry chunk, StoredReplica replica) {
    return replica.report().state() == ReplicaState.SEALED
        && replica.report().accepted() == chunk.active().version();
  }

  private static boolean isMember(ChunkEntry chunk, StoredReplica replica) {
    return chunk
        .active()
        .memberAt(replica.node().id())
        .filter(member -> member.replica().equals(replica.report().replica()))
        .filter(member -> !chunk.isReplaced(member))
        .isPresent();
  }

  private static boolean isAbsent(ChunkEntry chunk, StoredReplica replica) {
    return replica.whole()
        && chunk.active().memberAt(replica.node().id()).isEmpty()
        && chunk.learnerAt(replica.node().id()).isEmpty()
        && !replica.node().isRunning();
  }
}
