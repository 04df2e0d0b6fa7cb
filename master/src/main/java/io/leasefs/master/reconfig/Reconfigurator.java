package io.leasefs.master.reconfig;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.restore.RestoredChunks;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.Spare;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.ChunkUpdates;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Keeps the parts of this package in step with the log. It is level-triggered: {@link #sync} brings
 * them up to date with one chunk's log record, whatever changed it. Control loop only.
 *
 * <p>A new leader adopts the logged leases in slices. It adopts all leases of a server before it
 * handles the first heartbeat of that server.
 */
public final class Reconfigurator {
  /** The parts that other components use directly. */
  public record Parts(
      RestoredChunks restored,
      SealTracker seals,
      ReconfigurationDriver driver,
      ReconfigurationRequests requests,
      FailureReports failures,
      ChunkLeases leases,
      ChunkWaiters waiters,
      FenceTable fences) {}

  private record LostLease(ChunkHandle chunk, ServerId holder) {}

  private final ControlSettings settings;
  private final StateReads metadata;
  private final ServerView servers;
  private final Outbox outbox;
  private final ChunkUpdates chunkUpdates;
  private final FenceTable fences = new FenceTable();
  private final ChunkProposals proposals;
  private final RestoredChunks restored;
  private final SealTracker seals;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;
  private final FailureReports failures;
  private final ChunkLeases leases;
  private final ChunkWaiters waiters;
  private final Backlog<ChunkHandle> adoptions;
  private final Backlog<LostLease> lostLeases;

  /** The leases of earlier terms, until their holder's first heartbeat. */
  private final ListMultimap<SessionId, ChunkHandle> inherited =
      MultimapBuilder.linkedHashKeys().arrayListValues().build();

  private long nextDeadline = Long.MAX_VALUE;

  public Reconfigurator(
      TermContext context,
      Proposer log,
      PauseDetector pauses,
      LeaseTable leaseTable,
      Outbox outbox,
      ChunkUpdates chunkUpdates,
      ChunksByServer writeStreams) {
    this.settings = context.settings();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.outbox = outbox;
    this.chunkUpdates = chunkUpdates;
    this.proposals = new ChunkProposals(context.clock(), log, servers, this::sync);
    this.restored =
        new RestoredChunks(context, servers, context.replicas(), outbox, chunkUpdates, proposals);
    this.seals = new SealTracker(context, outbox, proposals);
    ReconfigurationSlots slots = new ReconfigurationSlots(ControlSettings.MOVES_PER_SERVER);
    this.driver =
        new ReconfigurationDriver(context, outbox, proposals, seals, slots, fences, restored);
    this.requests =
        new ReconfigurationRequests(context, proposals, driver, slots, fences, restored);
    this.failures = new FailureReports(context, driver, requests);
    this.leases =
        new ChunkLeases(
            context,
            log,
            pauses,
            leaseTable,
            outbox,
            writeStreams,
            proposals,
            seals,
            driver,
            requests,
            this::sync);
    this.waiters = new ChunkWaiters(context);
    this.adoptions = new Backlog<>(context.clock(), context.tasks()::urgent, this::adopt);
    this.lostLeases = new Backlog<>(context.clock(), context.tasks()::urgent, this::replacePrimary);
  }

  /** Begins to adopt the leases and pending reconfigurations of earlier terms. */
  public void start() {
    List<ChunkHandle> pending =
        metadata.read(view -> {
          for (ChunkHandle chunk : view.spares()) {
            inherited.put(view.spare(chunk).orElseThrow().lease().session(), chunk);
          }
          for (ServerEntry server : view.servers()) {
            server.session().ifPresent(id -> inherited.putAll(id, view.leasesOf(id)));
          }
          return view.pendingReconfigurations();
        });
    adoptions.addAll(inherited.values());
    adoptions.addAll(pending);
  }

  /** Must precede the session's heartbeats, which would otherwise seem to list unlogged leases. */
  public void adoptLeasesOf(SessionId session) {
    inherited.removeAll(session).forEach(adoptions::handleNow);
  }

  /** Those of a session that has sent no heartbeat in this term. The lease table may lack them. */
  public List<ChunkHandle> inheritedLeasesOf(SessionId session) {
    return List.copyOf(inherited.get(session));
  }

  private void adopt(ChunkHandle chunk) {
    metadata
        .read(view -> view.spare(chunk))
        .ifPresent(spare -> leases.syncSpare(spare, /* byPredecessor= */ true));
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry != null) {
      leases.syncLease(entry, /* byPredecessor= */ true);
      driver.syncMoving(entry);
    }
  }

  /** Releases all waiting requests at the end of the term. */
  public void close() {
    waiters.releaseAll();
  }

  /** Called after a log entry has changed the chunk. */
  public void sync(ChunkHandle chunk) {
    syncAndAnnounce(chunk, chunkUpdates::announce);
  }

  /** Like {@link #sync}, for a routine change. It reads no state unless the chunk is in use. */
  public void syncRoutine(ChunkHandle chunk) {
    if (leases.leaseVersion(chunk) != 0
        || driver.moving(chunk).isPresent()
        || requests.isQueued(chunk)) {
      syncAndAnnounce(chunk, chunkUpdates::announceRoutine);
    } else {
      chunkUpdates.announceRoutine(chunk);
    }
  }

  private void syncAndAnnounce(ChunkHandle chunk, Consumer<ChunkHandle> announce) {

    adoptions.handleNow(chunk);
    requests.chunkChanged(chunk);
    // Read first, because a spare may become a chunk at any moment.
    Optional<Spare> spare = metadata.read(view -> view.spare(chunk));
    if (spare.isPresent()) {
      leases.syncSpare(spare.get(), /* byPredecessor= */ false);
      return;
    }
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null) {
      leases.forget(chunk);
      driver.forget(chunk);
      fences.forget(chunk);
      outbox.dropGone(chunk);
    } else {
      leases.syncLease(entry, /* byPredecessor= */ false);
      driver.syncMoving(entry);
      driver.step(entry);
      seals.adoptReportedSeal(entry);
      if (entry.learners().isEmpty()) {
        driver.forgetLearners(chunk);
        outbox.replace(chunk, Outbox.Slot.COPY, Map.of());
      }
      if (entry.isSealed() && entry.pending().isEmpty()) {
        fences.forget(chunk);
      }
      requests.requestFence(entry);
    }
    waiters.chunkChanged(chunk);
    announce.accept(chunk);
    requests.beginQueued();
  }

  /** A server has connected or disconnected, which may unblock a reconfiguration. */
  public void serverChanged(ServerId server) {
    driver.serverChanged(server);
  }

  /** Finds new primaries for the chunks that a server's ended session held. */
  public void sessionEnded(List<ChunkHandle> held, ServerId server) {
    lostLeases.addAll(held.stream().map(chunk -> new LostLease(chunk, server)).toList());
    driver.serverChanged(server);
  }

  private void replacePrimary(LostLease lost) {
    ChunkHandle chunk = lost.chunk();
    ServerId server = lost.holder();
    sync(chunk);
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry != null
        && entry.seal().isEmpty()
        && entry.pending().isEmpty()
        && entry.lease().isEmpty()) {
      Set<ServerId> blamed = servers.status(server).isResponsive() ? Set.of() : Set.of(server);
      requests.want(
          chunk, ReconfigurationReason.PRIMARY_LOST, ReconfigurationKind.KEEP_OPEN, blamed);
    }
  }

  /**
   * Whether the chunk's reconfiguration is one of more than the servers can work on at once, and
   * needs nothing but time: it waits for its turn, or its first attempt is under way.
   */
  public boolean waitsInBacklog(ChunkHandle chunk) {
    if (requests.count() + driver.count() <= ControlSettings.MOVES_PER_SERVER
        || proposals.isPaused(chunk)) {
      return false;
    }
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null || entry.pending().isEmpty()) {
      return requests.isQueued(chunk);
    }
    return driver.isActive(chunk)
        && entry.pending().get().version() == entry.active().version() + 1;
  }

  /** Does everything that is due by time. */
  public void tick(long now) {

    long next = leases.beginForUnresponsiveHolders(now);
    driver.tick(now);
    leases.endReleased();
    failures.tick();
    next = Math.min(next, proposals.tick(now));
    nextDeadline = Math.min(next, leases.expireRevocations(now));
    requests.beginQueued();
    waiters.expire(now);
  }

  /** When the next tick is needed. */
  public long nextDeadline(long now) {
    if (requests.canBegin()) {
      return now;
    }
    long next = Math.min(nextDeadline, Math.min(driver.nextDeadline(), waiters.nextDeadline()));
    boolean busy = driver.count() > 0 || !failures.isEmpty() || proposals.hasPaused();
    return busy ? Math.min(next, now + settings.terms().heartbeatNanos() / 10) : next;
  }

  /** For the code that builds the components, which gives each only the parts that it uses. */
  public Parts parts() {
    return new Parts(restored, seals, driver, requests, failures, leases, waiters, fences);
  }
}
