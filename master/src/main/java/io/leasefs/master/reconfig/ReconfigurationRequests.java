package io.leasefs.master.reconfig;

import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.log.Operation.BeginReconfiguration;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;

/** Queues requests for reconfigurations and begins them, a limited number per server. */
public final class ReconfigurationRequests {
  private static final int SLICE_CHUNKS = 256;

  private record Wanted(
      ReconfigurationReason reason,
      ReconfigurationKind kind,
      Set<ServerId> blamed,
      Set<ServerId> successors) {
    Wanted(ReconfigurationReason reason, ReconfigurationKind kind, Set<ServerId> blamed) {
      this(reason, kind, blamed, Set.of());
    }
  }

  private final Map<ChunkHandle, Wanted> wanted = new HashMap<>();

  /** The wanted chunks that wait neither for a slot nor for {@link #chunkChanged}. */
  private final SequencedSet<ChunkHandle> candidates = new LinkedHashSet<>();

  private final ReconfigurationSlots slots;
  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ChunkProposals proposals;
  private final ReconfigurationDriver driver;
  private final FenceTable fences;
  private final RestoredChunks restored;

  ReconfigurationRequests(
      TermContext context,
      ChunkProposals proposals,
      ReconfigurationDriver driver,
      ReconfigurationSlots slots,
      FenceTable fences,
      RestoredChunks restored) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.proposals = proposals;
    this.driver = driver;
    this.slots = slots;
    this.fences = fences;
    this.restored = restored;
  }

  /**
   * Requests a reconfiguration. A pending reconfiguration is replaced only if this one seals and
   * that one does not.
   */
  public void want(
      ChunkHandle chunk,
      ReconfigurationReason reason,
      ReconfigurationKind kind,
      Set<ServerId> blamed) {
    if (wanted.containsKey(chunk) && !kind.seals()) {
      return;
    }
    enqueue(chunk, new Wanted(reason, kind, blamed));
    beginQueued();
  }

  /** As above, if no server is to blame. */
  public void want(ChunkHandle chunk, ReconfigurationReason reason, ReconfigurationKind kind) {
    want(chunk, reason, kind, Set.of());
  }

  /**
   * Revokes the lease in favour of one of these servers; false if another reconfiguration is under
   * way.
   */
  boolean handOver(ChunkEntry entry, Set<ServerId> successors) {
    ChunkHandle chunk = entry.handle();
    if (entry.pending().isPresent() || isQueued(chunk) || proposals.isInFlight(chunk)) {
      return false;
    }
    enqueue(
        chunk,
        new Wanted(
            ReconfigurationReason.HAND_OVER, ReconfigurationKind.REVOKE, Set.of(), successors));
    beginQueued();
    return true;
  }

  /** Requests a primary for an open chunk that has none. */
  public void needPrimary(ChunkHandle chunk) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry != null
        && entry.seal().isEmpty()
        && entry.lease().isEmpty()
        && entry.pending().isEmpty()) {
      want(chunk, ReconfigurationReason.NO_PRIMARY, ReconfigurationKind.KEEP_OPEN);
    }
  }

  /**
   * Makes the chunk reject smaller tokens. A reconfiguration that began before the token does not
   * count.
   */
  public void fence(ChunkHandle chunk, long token) {
    fences.require(chunk, token);
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry != null) {
      requestFence(entry);
      beginQueued();
    }
  }

  void requestFence(ChunkEntry entry) {
    if (entry.pending().isEmpty() && fences.needsChange(entry) && !isQueued(entry.handle())) {
      enqueue(
          entry.handle(),
          new Wanted(ReconfigurationReason.FENCE, ReconfigurationKind.KEEP_OPEN, Set.of()));
    }
  }

  int count() {
    return wanted.size();
  }

  boolean isQueued(ChunkHandle chunk) {
    return wanted.containsKey(chunk);
  }

  private void enqueue(ChunkHandle chunk, Wanted asked) {
    if (wanted.put(chunk, asked) == null) {
      candidates.add(chunk);
    }
  }

  private void dequeue(ChunkHandle chunk) {
    wanted.remove(chunk);
    candidates.remove(chunk);
  }

  /** Reconsiders a request that may have waited for a proposal or for the end of a pause. */
  void chunkChanged(ChunkHandle chunk) {
    if (isQueued(chunk)) {
      candidates.add(chunk);
    }
  }

  /** Whether {@link #beginQueued} has work to do. */
  boolean canBegin() {
    return (slots.hasFreed() || !candidates.isEmpty()) && !proposals.isBusy();
  }

  void beginQueued() {
    slots.expire(clock.nanos(), proposals::isInFlight);
    Slice slice = new Slice(clock, SLICE_CHUNKS);
    while (canBegin() && slice.take()) {
      ChunkHandle waiting = slots.pollWaiting();
      if (waiting != null) {
        tryBegin(waiting);
      } else if (!candidates.isEmpty()) {
        tryBegin(candidates.removeFirst());
      }
    }
  }

  private void tryBegin(ChunkHandle chunk) {
    Wanted asked = wanted.get(chunk);
    ChunkEntry entry = metadata.chunk(chunk);
    if (asked == null || entry == null) {
      dequeue(chunk);
      return;
    }
    if (proposals.isInFlight(chunk) || proposals.isPaused(chunk)) {
      return;
    }
    boolean sealed = entry.seal().isPresent();
    boolean superseded =
        entry.pending().isPresent() && (!asked.kind().seals() || entry.pending().get().seal());
    boolean reopens =
        asked.reason == ReconfigurationReason.REOPEN
            || asked.reason == ReconfigurationReason.OVERWRITE;
    if (superseded || sealed != reopens || (reopens && staysSealedForMirror(entry))) {
      dequeue(chunk);
    } else if (slots.tryAcquire(chunk, reachableMembers(entry), clock.nanos())) {
      dequeue(chunk);
      begin(entry, asked);
      driver.releaseIdleSlots(chunk);
    }
  }

  /**
   * A mirror may have stopped a writer since it asked to reopen the chunk. The next seal would then
   * change a modification time that the mirror has already sent. A truncated chunk is still
   * reopened, because its replicas must be trimmed.
   */
  private boolean staysSealedForMirror(ChunkEntry entry) {
    return !entry.hasFixedLength()
        && metadata.read(view -> view.mirrorErrorOnWrite(entry.spec().file())).isPresent();
  }

  private void begin(ChunkEntry entry, Wanted asked) {
    if (!restored.reconcile(entry)) {
      return;
    }
    ChunkHandle chunk = entry.handle();
    boolean sealed = entry.seal().isPresent();
    boolean revoke =
        asked.kind().revokes() && entry.lease().isPresent() && !entry.lease().get().revoked();
    // After a restore, only a seal establishes the length of an open chunk.
    boolean seal = asked.kind().seals() || (!sealed && restored.isRestored(entry));
    long fence = driver.settings(entry).fenceFloor();
    proposals.propose(
        chunk,
        new BeginReconfiguration(
            chunk, entry.lastVersion() + 1, asked.reason, revoke, seal, Optional.empty()),
        () -> {
          fences.reconfigurationBegun(chunk, fence);
          begun(chunk, asked);
        });
  }

  private void begun(ChunkHandle chunk, Wanted asked) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null || entry.pending().isEmpty()) {
      return;
    }
    slots.advanced();
    driver.syncMoving(entry);
    Reconfiguration reconfiguration = driver.moving(chunk).orElse(null);
    if (reconfiguration != null) {
      asked.blamed.forEach(reconfiguration.replies()::blame);
      reconfiguration.prefer(asked.successors);
      driver.step(entry);
    }
  }

  /** A failed server does no work, so it does not limit the reconfigurations that replace it. */
  private List<ServerId> reachableMembers(ChunkEntry entry) {
    return entry.active().members().stream()
        .map(Member::server)
        .filter(server -> servers.status(server).isResponsive())
        .toList();
  }
}
