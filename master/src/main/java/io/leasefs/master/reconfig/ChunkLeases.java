package io.leasefs.master.reconfig;

import com.google.common.collect.Lists;
import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ChunksByServer;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.lease.Deadlines;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.Operation.EndLeases;
import io.leasefs.master.log.Operation.ExpireRevocation;
import io.leasefs.master.log.Operation.LeaseId;
import io.leasefs.master.log.Operation.ReconfigurationReason;
import io.leasefs.master.log.Operation.RevokeLease;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Lease;
import io.leasefs.master.state.session.Spare;
import io.leasefs.master.term.ChunkProposals;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.server.events.EventSink;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Mirrors the log's chunk leases into the lease table, and logs their release or expiry. */
public final class ChunkLeases {
  private static final Logger logger = LoggerFactory.getLogger(ChunkLeases.class);

  /** The most leases in one log entry, and the most that one tick ends. */
  private static final int BATCH = 256;

  private static final int SPARES_PER_CHECK = 1_024;
  private static final long RETRY_NANOS = 50_000_000;

  /** The logged leases that the lease table has. */
  private final Map<ChunkHandle, Lease> known = new LinkedHashMap<>();

  /** Leases whose end is being logged. */
  private final Set<ChunkHandle> ending = new HashSet<>();

  /** The known leases that are on spare chunks. They cause no events and no failover. */
  private final SequencedSet<ChunkHandle> spares = new LinkedHashSet<>();

  /** Leases whose revocation {@link #revokeAndSeal} is logging. */
  private final Set<ChunkHandle> revoking = new HashSet<>();

  /** Released leases whose log entry was lost. */
  private final SequencedSet<ChunkHandle> unlogged = new LinkedHashSet<>();

  /** The earliest time at which each revoked lease may have run out. */
  private final Deadlines<ChunkHandle> revocations = new Deadlines<>();

  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final EventSink events;
  private final ServerView servers;
  private final SilentHolders silentHolders;
  private final LeaseTable leaseTable;
  private final Outbox outbox;
  private final ChunksByServer writeStreams;
  private final ChunkProposals proposals;
  private final SealTracker seals;
  private final ReconfigurationDriver driver;
  private final ReconfigurationRequests requests;
  private final Consumer<ChunkHandle> sync;

  ChunkLeases(
      TermContext context,
      Proposer log,
      PauseDetector pauses,
      LeaseTable leaseTable,
      Outbox outbox,
      ChunksByServer writeStreams,
      ChunkProposals proposals,
      SealTracker seals,
      ReconfigurationDriver driver,
      ReconfigurationRequests requests,
      Consumer<ChunkHandle> sync) {
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.events = context.events();
    this.servers = context.servers();
    this.silentHolders = new SilentHolders(context, pauses, leaseTable, this::failOver);
    this.leaseTable = leaseTable;
    this.outbox = outbox;
    this.writeStreams = writeStreams;
    this.proposals = proposals;
    this.seals = seals;
    this.driver = driver;
    this.requests = requests;
    this.sync = sync;
  }

  void syncSpare(Spare spare, boolean byPredecessor) {
    spares.add(spare.chunk().handle());
    mirror(spare.chunk(), byPredecessor);
  }

  /**
   * Revokes the leases of the spares that can no longer be added to their files. If there are many
   * spares, successive calls check them in turn.
   */
  public void revokeUnusedSpares() {
    for (ChunkHandle chunk : spares.stream().limit(SPARES_PER_CHECK).toList()) {
      spares.addLast(chunk);
      sync.accept(chunk);
      metadata
          .read(view -> view.spare(chunk).filter(spare -> !view.isAwaited(spare)))
          .map(Spare::lease)
          .filter(lease -> !lease.revoked())
          .ifPresent(lease ->
              proposals.propose(
                  chunk,
                  new RevokeLease(new LeaseId(chunk, lease.version(), lease.session())),
                  () -> {}));
    }
  }

  /** Revokes the lease without waiting for a reconfiguration, and then has the chunk sealed. */
  public void revokeAndSeal(ChunkHandle chunk) {
    Lease lease = known.get(chunk);
    if (lease != null && revoking.add(chunk)) {
      log.propose(
          new RevokeLease(new LeaseId(chunk, lease.version(), lease.session())),
          (_, _) -> {
            revoking.remove(chunk);
            requests.want(chunk, ReconfigurationReason.CLOSE, ReconfigurationKind.REVOKE_AND_SEAL);
          });
    }
  }

  /** Grants, revokes or drops the chunk's lease, as the log says. */
  void syncLease(ChunkEntry entry, boolean byPredecessor) {
    if (spares.remove(entry.handle())) {
      entry
          .lease()
          .ifPresent(lease ->
              event(
                  EventKind.LEASE_GRANTED,
                  entry.handle(),
                  lease,
                  Map.of("token", Long.toString(lease.token()), "spare", "true")));
    }
    mirror(entry, byPredecessor);
  }

  private void mirror(ChunkEntry entry, boolean byPredecessor) {
    ChunkHandle chunk = entry.handle();
    Lease before = known.get(chunk);
    Lease now = entry.lease().orElse(null);
    if (now == null ? before == null : now.equals(before)) {
      return;
    }
    if (before != null && (now == null || !now.session().equals(before.session()))) {
      if (now == null && entry.seal().isPresent() && !byPredecessor) {
        endedBySeal(entry, before, entry.seal().get());
      }
      dropLease(known.remove(chunk), chunk, entry.seal().isPresent());
      outbox.replace(chunk, Outbox.Slot.HOLDER, Map.of());
      before = null;
    }
    if (now == null) {
      return;
    }
    if (before == null) {
      servers.countLeases(now.server(), 1);
    }
    known.put(chunk, now);
    if (entry.hasFixedLength()) {
      writeStreams.remove(chunk);
    } else {
      writeStreams.put(chunk, entry.active().members());
    }
    LeaseTable.Lease lease = new LeaseTable.Lease(chunk, now.version(), now.token(), now.session());
    if (now.revoked()) {
      leaseTable.revoked(lease, byPredecessor);
      revocations.set(chunk, Long.MIN_VALUE);
    } else {
      silentHolders.watch(now.session());
      leaseTable.granted(lease);
      boolean granted = before == null || before.version() != now.version();
      if (granted && !byPredecessor) {
        event(EventKind.LEASE_GRANTED, chunk, now, Map.of("token", Long.toString(now.token())));
      }
    }
  }

  private void event(EventKind kind, ChunkHandle chunk, Lease lease, Map<String, String> details) {
    if (!spares.contains(chunk)) {
      events.record(kind, lease.server(), chunk, lease.version(), details);
    }
  }

  /**
   * Handles a seal by the primary; {@link ReconfigurationDriver} handles a seal by a new version.
   */
  private void endedBySeal(ChunkEntry entry, Lease lease, ChunkSeal seal) {
    if (entry.active().version() == lease.version()) {
      events.record(
          EventKind.CHUNK_SEALED,
          lease.server(),
          entry.handle(),
          lease.version(),
          Map.of("lengthBytes", Long.toString(seal.lengthBytes())));
      // An interrupted reconfiguration may have closed the pipeline before all members saw the
      // commit.
      for (Member member : entry.active().members()) {
        seals.settle(entry, member.server(), seal.serial());
      }
    }
  }

  private void dropLease(@Nullable Lease lease, ChunkHandle chunk, boolean sealed) {
    if (lease != null) {
      if (sealed) {
        leaseTable.sealed(
            new LeaseTable.Lease(chunk, lease.version(), lease.token(), lease.session()));
      } else {
        leaseTable.gone(lease.session(), new LeaseName(chunk, lease.version()));
      }
      servers.countLeases(lease.server(), -1);
      writeStreams.remove(chunk);
      revocations.remove(chunk);
    }
  }

  /** Logs the end of leases that their holder released or acknowledged as revoked. */
  public void givenBack(ServerId server, Server known, List<LeaseName> names, boolean revoked) {
    SessionId session = known.logged().session().orElse(null);
    if (session == null) {
      return;
    }
    List<LeaseId> ended = new ArrayList<>();
    for (LeaseName name : names) {
      Lease logged =
          metadata
              .read(view -> view.chunkOrSpare(name.chunk()))
              .flatMap(ChunkEntry::lease)
              .orElse(null);
      if (logged == null
          || !logged.session().equals(session)
          || logged.version() != name.version()) {
        leaseTable.gone(session, name);
        continue;
      }
      if (leaseTable.isReleased(name)) {
        continue;
      }
      leaseTable.givenBack(session, name);
      ended.add(new LeaseId(name.chunk(), name.version(), session));
      event(
          revoked ? EventKind.LEASE_REVOKED : EventKind.LEASE_RELEASED,
          name.chunk(),
          logged,
          Map.of());
    }
    endLeases(server, ended);
  }

  /** Ends logged leases that the holder lacks and that were never sent in this term (E3). */
  public void neverHeld(ServerId server, List<LeaseTable.Lease> never) {
    List<LeaseId> ended = new ArrayList<>();
    for (LeaseTable.Lease lease : never) {
      ended.add(new LeaseId(lease.chunk(), lease.version(), lease.session()));
      logger.info(
          "lease was never held chunk={} version={} server={}",
          lease.chunk(),
          lease.version(),
          server);
    }
    endLeases(server, ended);
  }

  /** Proposes again the releases whose log entry was lost. */
  void endReleased() {
    for (int i = 0; i < BATCH && !unlogged.isEmpty(); i++) {
      ChunkHandle chunk = unlogged.removeFirst();
      Lease lease = releasedLease(chunk);
      if (lease != null && !ending.contains(chunk)) {
        logEnd(lease.server(), List.of(new LeaseId(chunk, lease.version(), lease.session())));
      }
    }
  }

  private @Nullable Lease releasedLease(ChunkHandle chunk) {
    Lease lease = known.get(chunk);
    return lease != null && leaseTable.isReleased(new LeaseName(chunk, lease.version()))
        ? lease
        : null;
  }

  private void endLeases(ServerId server, List<LeaseId> ended) {
    Lists.partition(ended, BATCH).forEach(batch -> logEnd(server, batch));
  }

  private void logEnd(ServerId server, List<LeaseId> ended) {
    ended.forEach(lease -> ending.add(lease.chunk()));
    log.propose(
        new EndLeases(term.number(), ended),
        (committed, failure) -> {
          for (LeaseId lease : ended) {
            ending.remove(lease.chunk());
            if (releasedLease(lease.chunk()) != null) {
              unlogged.add(lease.chunk());
            }
            handOver(lease.chunk(), server);
          }
        });
  }

  /** Finds a new primary for a chunk released by a server that is draining or in maintenance. */
  private void handOver(ChunkHandle chunk, ServerId server) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (servers.status(server).shouldGiveUpLeases()
        && entry != null
        && entry.lease().isEmpty()
        && entry.seal().isEmpty()
        && entry.pending().isEmpty()) {
      requests.want(chunk, ReconfigurationReason.HAND_OVER, ReconfigurationKind.KEEP_OPEN);
    }
  }

  /** Starts failover for leases about to expire; returns the next deadline. */
  long beginForUnresponsiveHolders(long now) {
    return silentHolders.tick(now);
  }

  private void failOver(LeaseTable.Lease expiring) {
    ChunkHandle chunk = expiring.chunk();
    Lease lease = known.get(chunk);
    if (lease != null
        && lease.session().equals(expiring.session())
        && !lease.revoked()
        && !spares.contains(chunk)
        && driver.moving(chunk).isEmpty()
        && !requests.isQueued(chunk)) {
      requests.want(
          chunk,
          ReconfigurationReason.PRIMARY_LOST,
          ReconfigurationKind.REVOKE,
          Set.of(lease.server()));
    }
  }

  /** Ends revoked leases whose time has run out; returns the next deadline. */
  long expireRevocations(long now) {
    for (int i = 0; i < BATCH && revocations.hasDue(now); i++) {
      ChunkHandle chunk = revocations.removeFirst();
      Lease lease = known.get(chunk);
      if (lease != null && lease.revoked()) {
        expireIfDue(chunk, lease, now);
      }
    }
    return revocations.next();
  }

  private void expireIfDue(ChunkHandle chunk, Lease lease, long now) {
    Optional<Long> gate =
        leaseTable.gate(
            new LeaseTable.Lease(chunk, lease.version(), lease.token(), lease.session()));
    // A revocation that has not been sent cannot take effect before the session's present end.
    long earliest = gate.orElseGet(() -> leaseTable.endOf(lease.session()));
    revocations.set(chunk, now < earliest ? earliest : now + RETRY_NANOS);
    if (gate.isPresent() && now >= earliest && !ending.contains(chunk) && !proposals.isBusy()) {
      proposals.propose(
          chunk,
          new ExpireRevocation(term.number(), new LeaseId(chunk, lease.version(), lease.session())),
          () -> event(EventKind.LEASE_EXPIRED, chunk, lease, Map.of()));
    }
  }

  /** The version of the chunk's lease when it was last synchronized; 0 if none. */
  public long leaseVersion(ChunkHandle chunk) {
    Lease lease = known.get(chunk);
    return lease == null ? 0 : lease.version();
  }

  void forget(ChunkHandle chunk) {
    spares.remove(chunk);
    dropLease(known.remove(chunk), chunk, /* sealed= */ true);
  }
}
