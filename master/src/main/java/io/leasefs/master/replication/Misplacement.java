package io.leasefs.master.replication;

import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.RackTopology;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Finds the sealed chunks that the loss of one rack would destroy although the cluster's racks
 * allow better. A dead server counts until it is drained or removed.
 */
public final class Misplacement {
  /** A server gets no moves at first, because the rest of its rack may bring the replicas back. */
  private static final int SETTLING_TTLS = 3;

  private final RackTopology topology = new RackTopology();
  private final ControlSettings settings;
  private final StateReads metadata;
  private final ServerView servers;
  private final ServerRegistry registry;
  private final ReplicaMap replicas;
  private final ReplicaPlacer placer;
  private final ReplicaHealth health;
  private final ServerWatcher watcher;
  private long registryVersion = -1;

  public Misplacement(
      TermContext context,
      ServerRegistry registry,
      ReplicaPlacer placer,
      ReplicaHealth health,
      ServerWatcher watcher) {
    this.settings = context.settings();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.registry = registry;
    this.replicas = context.replicas();
    this.placer = placer;
    this.health = health;
    this.watcher = watcher;
  }

  /** Returns whether chunks may have become misplaced, because the racks now allow more. */
  boolean updateTopology() {
    if (registryVersion == registry.version()) {
      return false;
    }
    registryVersion = registry.version();
    return topology.update(
        servers.where(status -> !status.isDraining()).stream().map(Server::rack).toList());
  }

  /** The rack that a replica of the chunk should leave; empty unless the chunk is misplaced. */
  Optional<String> rackToLeave(ChunkEntry entry) {
    if (entry.seal().isEmpty() || !topology.allows(2, 1)) {
      return Optional.empty();
    }
    return onlyRack(entry).filter(rack -> dependsOn(entry, rack) && !metadata.isDeleted(entry));
  }

  private boolean dependsOn(ChunkEntry entry, String rack) {
    ErasureScheme scheme = scheme(entry).orElse(null);
    if (scheme == null) {
      return entry.active().members().size() > 1 && health.goal(entry) > 1;
    }
    return topology.allows(scheme.width(), scheme.parity())
        && Collections.frequency(racksOfOtherMembers(entry), rack) >= scheme.parity();
  }

  /** Selects the racks on which another replica would correct the chunk's placement. */
  Predicate<String> betterRacks(ChunkEntry entry) {
    List<String> others = racksOfOtherMembers(entry);
    int limit = scheme(entry).map(ErasureScheme::parity).orElse(1);
    Optional<String> own = onlyRack(entry);
    return rack -> !own.equals(Optional.of(rack)) && Collections.frequency(others, rack) < limit;
  }

  /** Whether a server on a better rack can take a replica now. */
  boolean hasTarget(ChunkEntry entry, long now) {
    return !targets(entry, _ -> true, now).isEmpty();
  }

  /** A sample of the accepted servers on better racks that can take a replica now. */
  List<Candidate> targets(ChunkEntry entry, Predicate<ServerId> accepts, long now) {
    Set<ServerId> occupied = new HashSet<>(replicas.of(entry.handle()).keySet());
    occupied.addAll(metadata.read(view -> view.stripes().excludedServers(entry)));
    Predicate<String> isBetter = betterRacks(entry);
    long settlingNanos = SETTLING_TTLS * settings.terms().ttlNanos();
    return placer.candidatesForMove(
        entry,
        server ->
            !occupied.contains(server)
                && isBetter.test(placer.rack(server))
                && watcher.liveNanos(server, now) >= settlingNanos
                && accepts.test(server));
  }

  /** The rack of each other member of the chunk's stripe that has only one. */
  List<String> racksOfOtherMembers(ChunkEntry entry) {
    return group(entry).stream()
        .filter(member -> !member.handle().equals(entry.handle()))
        .flatMap(member -> onlyRack(member).stream())
        .toList();
  }

  /** The chunks that are placed together: the members of its stripe, or the chunk alone. */
  List<ChunkEntry> group(ChunkEntry entry) {
    return scheme(entry).isEmpty()
        ? List.of(entry)
        : metadata.read(view -> view.stripes().members(entry.handle()));
  }

  /** The data of a dissolving stripe is placed like replicas. */
  private Optional<ErasureScheme> scheme(ChunkEntry entry) {
    return metadata
        .stripe(entry.handle())
        .filter(stripe -> !stripe.dissolving())
        .map(Stripe::scheme);
  }

  private Optional<String> onlyRack(ChunkEntry entry) {
    String only = null;
    for (Member member : entry.active().members()) {
      String rack = placer.rack(member.server());
      if (only != null && !only.equals(rack)) {
        return Optional.empty();
      }
      only = rack;
    }
    return Optional.ofNullable(only);
  }
}
