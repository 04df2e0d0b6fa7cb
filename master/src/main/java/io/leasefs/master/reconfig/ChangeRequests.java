package io.leasefs.master.reconfig;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.log.Operation.BeginChange;
import io.leasefs.master.log.Operation.ChangeReason;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.LeaderContext;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Queues requests for configuration changes and begins them, a limited number per server. */
public final class ChangeRequests {

  private record Wanted(
      ChangeReason reason,
      boolean revoke,
      boolean seal,
      Set<ServerId> blamed,
      Set<ServerId> successors) {
    Wanted(ChangeReason reason, boolean revoke, boolean seal, Set<ServerId> blamed) {
      this(reason, revoke, seal, blamed, Set.of());
    }
  }

  private final Map<ChunkHandle, Wanted> wanted = new LinkedHashMap<>();
  private final LeaderContext context;
  private final ChunkProposals proposals;
  private final ChangeDriver driver;
  private final FenceTable fences;
  private final RestoredChunks restored;

  ChangeRequests(
      LeaderContext context,
      ChunkProposals proposals,
      ChangeDriver driver,
      FenceTable fences,
      RestoredChunks restored) {
    this.context = context;
    this.proposals = proposals;
    this.driver = driver;
    this.fences = fences;
    this.restored = restored;
  }

  /**
   * Requests a change. A pending change is replaced only if this one seals and that one does not.
   */
  public void want(
      ChunkHandle chunk, ChangeReason reason, boolean revoke, boolean seal, Set<ServerId> blamed) {
    if (wanted.containsKey(chunk) && !seal) {
      return;
    }
    wanted.put(chunk, new Wanted(reason, revoke, seal, blamed));
    beginQueued();
  }

  /** Revokes the lease in favour of one of these servers; false if another change is under way. */
  boolean handOver(ChunkEntry entry, Set<ServerId> successors) {
    ChunkHandle chunk = entry.handle();
    if (entry.pending().isPresent() || isQueued(chunk) || proposals.isInFlight(chunk)) {
      return false;
    }
    wanted.put(chunk, new Wanted(ChangeReason.HAND_OVER, true, false, Set.of(), successors));
    beginQueued();
    return true;
  }

  /** Requests a primary for an open chunk that has none. */
  public void needPrimary(ChunkHandle chunk) {
    ChunkEntry entry = context.chunk(chunk);
    if (entry != null
        && entry.seal().isEmpty()
        && entry.lease().isEmpty()
        && entry.pending().isEmpty()) {
      want(chunk, ChangeReason.NO_PRIMARY, false, false, Set.of());
    }
  }

  /** Makes the chunk reject smaller tokens. A change that began before the token does not count. */
  void fence(ChunkHandle chunk, long token) {
    fences.require(chunk, token);
    ChunkEntry entry = context.chunk(chunk);
    if (entry != null) {
      requestFence(entry);
      beginQueued();
    }
  }

  void requestFence(ChunkEntry entry) {
    if (entry.pending().isEmpty() && fences.needsChange(entry)) {
      wanted.putIfAbsent(entry.handle(), new Wanted(ChangeReason.FENCE, false, false, Set.of()));
    }
  }

  boolean isQueued(ChunkHandle chunk) {
    return wanted.containsKey(chunk);
  }

  void beginQueued() {
    Map<ServerId, Integer> counts = changesPerServer();
    for (ChunkHandle chunk : List.copyOf(wanted.keySet())) {
      Wanted asked = wanted.get(chunk);
      ChunkEntry entry = context.chunk(chunk);
      if (asked == null || entry == null) {
        wanted.remove(chunk);
        continue;
      }
      if (proposals.isInFlight(chunk) || proposals.isPaused(chunk) || exceedsLimit(entry, counts)) {
        continue;
      }
      wanted.remove(chunk);
      boolean sealed = entry.seal().isPresent();
      boolean superseded =
          entry.pending().isPresent() && (!asked.seal || entry.pending().get().seal());
      boolean reopens =
          asked.reason == ChangeReason.REOPEN || asked.reason == ChangeReason.OVERWRITE;
      if (superseded || sealed != reopens || !restored.reconcile(entry)) {
        continue;
      }
      boolean revoke = asked.revoke && entry.lease().isPresent() && !entry.lease().get().revoked();
      // After a restore, only a seal establishes the length of an open chunk.
      boolean seal = asked.seal || (!sealed && restored.isRestored(entry));
      long fence = driver.settings(entry).fenceFloor();
      proposals.propose(
          chunk,
          new BeginChange(
              chunk, entry.lastVersion() + 1, asked.reason, revoke, seal, Optional.empty()),
          () -> {
            fences.changeBegun(chunk, fence);
            begun(chunk, asked);
          });
    }
  }

  private void begun(ChunkHandle chunk, Wanted asked) {
    ChunkEntry entry = context.chunk(chunk);
    if (entry == null || entry.pending().isEmpty()) {
      return;
    }
    driver.syncMoving(entry);
    Reconfiguration change = driver.moving(chunk).orElse(null);
    if (change != null) {
      asked.blamed.forEach(change::blame);
      change.prefer(asked.successors);
      driver.step(entry);
    }
  }

  /** Changes in progress per server. Those that wait for replicas take no slot. */
  private Map<ServerId, Integer> changesPerServer() {
    if (wanted.isEmpty() || driver.count() < ControlSettings.MOVES_PER_SERVER) {
      return Map.of();
    }
    Map<ServerId, Integer> counts = new HashMap<>();
    for (ChunkHandle chunk : driver.chunks()) {
      ChunkEntry entry = context.chunk(chunk);
      if (entry != null && !driver.waitsForReplicas(entry)) {
        entry.active().members().forEach(member -> counts.merge(member.server(), 1, Integer::sum));
      }
    }
    return counts;
  }

  private boolean exceedsLimit(ChunkEntry entry, Map<ServerId, Integer> counts) {
    int own = driver.moving(entry.handle()).isPresent() && !driver.waitsForReplicas(entry) ? 1 : 0;
    return entry.active().members().stream()
        .anyMatch(
            member ->
                counts.getOrDefault(member.server(), 0) - own >= ControlSettings.MOVES_PER_SERVER);
  }
}
