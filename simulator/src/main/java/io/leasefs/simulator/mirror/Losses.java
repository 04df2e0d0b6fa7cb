package io.leasefs.simulator.mirror;

import static io.leasefs.simulator.mirror.MirrorPlan.MILLI;
import static io.leasefs.simulator.mirror.MirrorPlan.SECOND;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.simulator.rules.ReplicaProbe;
import io.leasefs.simulator.runtime.EventLoop;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Destroys chunks, and knows from the disks which chunks no server can read. */
final class Losses {
  /** Within this time a chunkserver has reported what it knows, or else its session has ended. */
  private static final long REPORT_NANOS = 2 * SECOND;

  /** Within this time a chunkserver has stored that a replica is corrupt. */
  private static final long STORE_NANOS = SECOND;

  private static final long POLL_NANOS = 100 * MILLI;

  private record Chunk(MirroredDirectory side, ChunkHandle handle) {}

  private record Replica(Chunk chunk, Member member) {}

  private final EventLoop loop;
  private final Random random;

  /** For each destroyed chunk, the time from which its master can know that; at first never. */
  private final Map<Chunk, Long> knownNanos = new HashMap<>();

  /** When each replica was first seen to be known as corrupt. */
  private final Map<Replica, Long> foundNanos = new HashMap<>();

  /** The replicas that their server must know as corrupt, also after a restart. */
  private final Set<Replica> remembered = new HashSet<>();

  private final Map<MirroredDirectory, Long> wipedNanos = new HashMap<>();
  private List<ChunkHandle> wiped = List.of();

  Losses(EventLoop loop, Random random) {
    this.loop = loop;
    this.random = random;
  }

  /**
   * Corrupts all replicas of a sealed chunk, if one is at rest. In half of the cases that is the
   * newest, which a source may not have sent yet. Spares the marks that {@link MirrorAudit} needs.
   */
  boolean corrupt(MirroredDirectory side) {
    SimulatedWorld world = side.world();
    List<ChunkNode> nodes = world.chunkServers().nodes();
    if (!world.checks().cluster.isNewest() || servers(side).size() < nodes.size()) {
      return false;
    }
    List<ChunkEntry> chunks =
        world.read(side::churned).entries().values().stream()
            .flatMap(file -> file.chunks().stream())
            .filter(chunk -> chunk.isShareable() && chunk.learners().isEmpty())
            .filter(chunk -> chunk.loggedLength().orElseThrow() > 0)
            .filter(chunk -> !wasDestroyed(side, chunk.handle()))
            .sorted(Comparator.comparing(ChunkEntry::handle))
            .toList();
    if (chunks.isEmpty()) {
      return false;
    }
    ChunkHandle chunk =
        chunks
            .get(random.nextBoolean() ? chunks.size() - 1 : random.nextInt(chunks.size()))
            .handle();
    nodes.forEach(node -> world.disks().corrupt(node, chunk, random.nextBoolean()));
    loop.note("MIRROR LOSS of chunk " + chunk + " in " + side);
    destroyed(side, List.of(chunk));
    return true;
  }

  /** Gives every chunkserver of a site an empty disk. Its masters keep their logs. */
  void wipe(MirroredDirectory side) {
    SimulatedWorld world = side.world();
    wipedNanos.put(side, loop.now());
    // The master learns of a small file's chunk only after it has been written.
    List<ChunkHandle> stored =
        servers(side).stream()
            .flatMap(server -> ReplicaProbe.all(server).stream())
            .filter(copy -> copy.stored().committedLength() > 0)
            .map(copy -> copy.core().report().spec().handle())
            .toList();
    for (ChunkNode node : world.chunkServers().nodes()) {
      world.disks().wipe(node);
      loop.post(random.nextLong(SECOND), "starts again", () -> world.chunkServers().restart(node));
    }
    wiped =
        world.chunks().stream()
            .filter(chunk -> chunk.loggedLength().orElse(1) > 0)
            .map(ChunkEntry::handle)
            .toList();
    destroyed(side, Stream.concat(wiped.stream(), stored.stream()).distinct().toList());
  }

  /** Whether the side's master can know of all that the latest wipe has destroyed. */
  boolean hasNoticedWipe(MirroredDirectory side) {
    return wiped.stream()
        .allMatch(chunk -> knownNanos.getOrDefault(new Chunk(side, chunk), 0L) < loop.now());
  }

  boolean wasWipedAfter(MirroredDirectory side, long nanos) {
    return wipedNanos.getOrDefault(side, Long.MIN_VALUE) >= nanos;
  }

  boolean wasDestroyed(MirroredDirectory side, ChunkHandle chunk) {
    return knownNanos.containsKey(new Chunk(side, chunk));
  }

  /** The files of a side's tree that cannot be read. */
  List<String> lost(MirroredDirectory side, StoredTree tree) {
    return knownToBeLost(side, tree, Epoch.NEVER);
  }

  /** Those of them of which the side's master could know at this time. */
  List<String> knownToBeLost(MirroredDirectory side, StoredTree tree, long nanos) {
    return tree.filesWith(chunk ->
        wasDestroyed(side, chunk)
            && knownNanos.getOrDefault(new Chunk(side, chunk), Epoch.NEVER) <= nanos
            && servers(side).stream()
                .noneMatch(server -> ReplicaProbe.hasFirstBlock(server, chunk)));
  }

  private void destroyed(MirroredDirectory side, List<ChunkHandle> chunks) {
    chunks.forEach(chunk -> knownNanos.putIfAbsent(new Chunk(side, chunk), Epoch.NEVER));
    awaitNotice(side, chunks);
  }

  /** A loss is noticed when all servers run, and none has an excuse for trusting its replica. */
  private void awaitNotice(MirroredDirectory side, List<ChunkHandle> chunks) {
    List<ChunkServer> servers = servers(side);
    boolean all = servers.size() == side.world().chunkServers().nodes().size();
    List<ChunkHandle> left =
        chunks.stream()
            .filter(chunk -> isUnnoticed(servers, new Chunk(side, chunk)) || !all)
            .toList();
    chunks.stream()
        .filter(chunk -> !left.contains(chunk))
        .forEach(chunk ->
            knownNanos.merge(new Chunk(side, chunk), loop.now() + REPORT_NANOS, Math::min));
    if (!left.isEmpty()) {
      loop.post(POLL_NANOS, "losses", () -> awaitNotice(side, left));
    }
  }

  /** Whether a server trusts a corrupt replica that it has never found corrupt. */
  private boolean isUnnoticed(List<ChunkServer> servers, Chunk chunk) {
    boolean unnoticed = false;
    for (ChunkServer server : servers) {
      ChunkServer.Copy copy = ReplicaProbe.find(server, chunk.handle()).orElse(null);
      if (copy == null) {
        continue;
      }
      Replica replica = new Replica(chunk, copy.core().self());
      if (copy.core().isRepairable()
          && loop.now() - foundNanos.computeIfAbsent(replica, _ -> loop.now()) >= STORE_NANOS) {
        remembered.add(replica);
      }
      unnoticed |=
          copy.core().report().state() != ReplicaState.DAMAGED
              && !remembered.contains(replica)
              && copy.stored().committedLength() > 0
              && !ReplicaProbe.hasFirstBlock(server, chunk.handle());
    }
    return unnoticed;
  }

  private static List<ChunkServer> servers(MirroredDirectory side) {
    return side.world().chunkServers().nodes().stream()
        .flatMap(node -> node.server().stream())
        .toList();
  }
}
