package io.leasefs.master.erasure;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.gc.OrphanCollector;
import io.leasefs.master.log.Operation;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.replication.ReplicaHealth;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.term.LeaderContext;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Turns the stripes that are no longer wanted back into replicas. Ordinary repair makes the copies,
 * and a stripe is removed only after that. Control loop only.
 */
final class StripeDissolver {
  private static final int MAX_RUNNING = 8;
  private static final int MAX_PROPOSALS = 256;

  /** A stripe that takes longer no longer holds the others up. */
  private static final long PATIENCE_NANOS = 60_000_000_000L;

  /** When this leader began to dissolve each stripe. */
  private final Map<ChunkHandle, Long> running = new TreeMap<>();

  private final Set<ChunkHandle> proposed = new HashSet<>();
  private final LeaderContext context;
  private final Reconfigurator changes;
  private final ReplicaHealth health;
  private final OrphanCollector orphans;

  StripeDissolver(
      LeaderContext context,
      Reconfigurator changes,
      ReplicaHealth health,
      OrphanCollector orphans) {
    this.context = context;
    this.changes = changes;
    this.health = health;
    this.orphans = orphans;
  }

  boolean hasRoom() {
    return running.size() < MAX_RUNNING && proposed.size() < MAX_PROPOSALS;
  }

  void advance() {
    long now = context.clock.nanos();
    running
        .entrySet()
        .removeIf(
            one -> now - one.getValue() > PATIENCE_NANOS || context.stripe(one.getKey()).isEmpty());
    List.copyOf(running.keySet()).forEach(id -> context.stripe(id).ifPresent(this::check));
  }

  /** Starts the step that the stripe needs, if any. */
  void check(Stripe stripe) {
    List<ChunkEntry> members = context.read(view -> view.stripes().members(stripe.id()));
    List<ChunkEntry> live =
        members.stream()
            .filter(member -> context.read(view -> view.stripes().liveFile(member)).isPresent())
            .toList();
    if (live.isEmpty() || stripe.dissolving()) {
      if (live.stream().allMatch(this::isReplicated)) {
        propose(stripe, new Operation.RemoveStripe(stripe.id()));
      }
    } else if (isBeyondRepair(stripe, members)) {
      propose(stripe, new Operation.DissolveStripe(stripe.id()));
    } else if (isMostlyDeleted(stripe, live) || !isWanted(stripe) || sharesServers(members)) {
      running.putIfAbsent(stripe.id(), context.clock.nanos());
      propose(stripe, new Operation.DissolveStripe(stripe.id()));
    }
  }

  private boolean isReplicated(ChunkEntry chunk) {
    return chunk.active().members().stream()
            .filter(member -> health.isUsable(chunk, member))
            .count()
        >= health.goal(chunk);
  }

  /** The members that are left then have no redundancy. */
  private boolean isBeyondRepair(Stripe stripe, List<ChunkEntry> members) {
    return members.stream().filter(this::isGone).count() > stripe.scheme().parity();
  }

  /**
   * A server that is down counts only once it is drained or removed. An outage would otherwise
   * convert all stripes back.
   */
  private boolean isGone(ChunkEntry chunk) {
    long now = context.clock.nanos();
    return chunk.active().members().stream()
        .allMatch(
            member ->
                switch (health.of(chunk, member, now)) {
                  case GOOD, DRAINING, AWAY, REPAIRING -> false;
                  case LOST -> context.draining(member.server());
                  case CORRUPT, DAMAGED, BEHIND -> true;
                });
  }

  private static boolean isMostlyDeleted(Stripe stripe, List<ChunkEntry> live) {
    return 2 * live.stream().mapToLong(chunk -> chunk.loggedLength().orElseThrow()).sum()
        <= stripe.dataBytes();
  }

  private boolean isWanted(Stripe stripe) {
    return context.read(
        view ->
            view.stripes().members(stripe.id()).stream()
                .allMatch(chunk -> view.erasurePolicies().allow(chunk, stripe.scheme())));
  }

  /** A restore adopts replicas wherever they are. */
  private static boolean sharesServers(List<ChunkEntry> members) {
    Set<ServerId> servers = new HashSet<>();
    return !members.stream()
        .flatMap(chunk -> chunk.active().members().stream())
        .allMatch(member -> servers.add(member.server()));
  }

  private void propose(Stripe stripe, Operation operation) {
    if (!proposed.add(stripe.id())) {
      return;
    }
    context.propose(
        operation,
        (_, _) -> {
          proposed.remove(stripe.id());
          for (ChunkHandle member : stripe.members()) {
            if (context.chunk(member) == null) {
              orphans.purged(member);
            }
            changes.sync(member);
          }
        });
  }
}
