package io.leasefs.master.leader;

import io.leasefs.common.api.Registration;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.Ordinal;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.UpgradePolicy;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.Operation.FoundCluster;
import io.leasefs.master.log.Operation.RegisterServer;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Registered;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.FeatureGate;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.server.events.EventSink;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers chunkservers, giving each incarnation a session. */
final class ServerRegistrar {
  private static final Logger logger = LoggerFactory.getLogger(ServerRegistrar.class);

  private boolean initializing;
  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final EventSink events;
  private final FeatureGate features;
  private final ServerView servers;
  private final ServerRegistry registry;
  private final LeaseTable leaseTable;
  private final ReplicaMap replicas;
  private final Reconfigurator reconfigurator;
  private final SessionMonitor sessions;
  private final SiteLeases sites;
  private final Runnable detectRollback;

  ServerRegistrar(
      TermContext context,
      Proposer log,
      FeatureGate features,
      ServerRegistry registry,
      LeaseTable leaseTable,
      Reconfigurator reconfigurator,
      SessionMonitor sessions,
      SiteLeases sites,
      Runnable detectRollback) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.events = context.events();
    this.features = features;
    this.servers = context.servers();
    this.registry = registry;
    this.leaseTable = leaseTable;
    this.replicas = context.replicas();
    this.reconfigurator = reconfigurator;
    this.sessions = sessions;
    this.sites = sites;
    this.detectRollback = detectRollback;
  }

  /** Logs the identity of a new cluster; servers cannot register until it has one. */
  void start() {
    if (metadata.read(StateView::clusterId).isEmpty() && !settings.clusterId().isEmpty()) {
      initializing = true;
      log.propose(
          new FoundCluster(
              settings.clusterId(),
              clock.wallMillis(),
              UpgradePolicy.initialLevel(settings.initialLevel(), features.peerReleases())),
          (_, _) -> initializing = false);
    }
  }

  void register(Registration.Request request, CompletableFuture<Registration.Response> answer) {
    if (!term.serving() || initializing) {
      recordLogPosition(request);
      answer.completeExceptionally(
          initializing
              ? new LeaseFsException(ErrorCode.STARTING, "the cluster is being initialized", null)
              : term.notServing());
      return;
    }
    String cluster = metadata.read(view -> view.clusterId().orElse(""));
    if (!request.clusterId().isEmpty() && !request.clusterId().equals(cluster)) {
      answer.completeExceptionally(
          new LeaseFsException(
              ErrorCode.WRONG_CLUSTER,
              request.server()
                  + " belongs to cluster "
                  + request.clusterId()
                  + ", not to "
                  + cluster,
              "start it with another data directory, or with its own cluster's master"));
      return;
    }
    recordLogPosition(request);
    if (term.witnessOfLostEntries().isPresent()) {
      log.afterBarrier((leading, failure) -> {
        if (leading) {
          detectRollback.run();
        }
        if (!leading || !term.serving()) {
          answer.completeExceptionally(failure != null ? failure : term.notServing());
        } else {
          logRegistration(request, answer, cluster);
        }
      });
      return;
    }
    logRegistration(request, answer, cluster);
  }

  private void recordLogPosition(Registration.Request request) {
    String cluster = metadata.read(view -> view.clusterId().orElse(""));
    if (!cluster.isEmpty() && request.clusterId().equals(cluster)) {
      term.serverHasSeen(request.server(), request.highestOrdinal(), request.highestTerm());
    }
  }

  private void logRegistration(
      Registration.Request request,
      CompletableFuture<Registration.Response> answer,
      String cluster) {
    FeatureLevel level = metadata.read(StateView::featureLevel);
    if (!request.release().supports(level)) {
      answer.completeExceptionally(Release.tooOld(request.server(), level));
      return;
    }
    Optional<LeaseFsException> taken =
        registry.claim(request.server(), request.nonce(), settings.terms(), clock.nanos());
    if (taken.isPresent()) {
      answer.completeExceptionally(taken.get());
      return;
    }
    Optional<SessionId> older =
        metadata.read(view -> view.server(request.server())).flatMap(ServerEntry::session);
    List<ChunkHandle> held =
        older.isPresent() ? metadata.read(view -> view.leasesOf(older.get())) : List.of();
    LeaseTerms terms = settings.terms();
    RegisterServer operation =
        new RegisterServer(
            request.server(),
            request.endpoints(),
            request.rack(),
            request.incarnation(),
            request.nonce(),
            request.lineage(),
            request.bootId(),
            terms.ttlNanos(),
            request.disks(),
            clock.wallMillis());
    log.propose(
        operation,
        answer,
        value -> registered(operation, ((Registered) value).session(), older, held),
        (committed, failure) -> {
          if (committed == null) {
            answer.completeExceptionally(failure);
            return;
          }
          if (committed.result() instanceof OperationResult.Rejected rejected) {
            answer.completeExceptionally(rejected.toException());
            return;
          }
          SessionId session = ((Registered) committed.result().valueOrThrow()).session();
          answer.complete(
              new Registration.Response(
                  cluster,
                  Ordinal.generation(session.value()),
                  session,
                  term.withGeneration(),
                  terms.ttlNanos(),
                  terms.heartbeatNanos(),
                  terms.rpcTimeoutNanos(),
                  terms.driftPpm(),
                  terms.readingErrorNanos(),
                  terms.guardNanos(),
                  terms.stallNanos(),
                  List.of(),
                  sites.permitNanos().isPresent()));
        });
  }

  /** Starts timing a session that was proposed in an earlier term. Its server may never retry. */
  void adopt(RegisterServer operation, SessionId session) {
    if (metadata.read(view -> view.session(session)).isEmpty()) {
      return;
    }
    Optional<SessionId> older = servers.session(operation.server());
    List<ChunkHandle> held =
        older.stream()
            .flatMap(id ->
                Stream.concat(
                    leaseTable.leasesOf(id).stream().map(LeaseTable.Lease::chunk),
                    reconfigurator.inheritedLeasesOf(id).stream()))
            .distinct()
            .toList();
    registered(operation, session, older, held);
  }

  private void registered(
      RegisterServer request,
      SessionId session,
      Optional<SessionId> older,
      List<ChunkHandle> held) {
    long now = clock.nanos();
    // A repeated request may be logged after the session's first report, which must be kept.
    boolean repeated = leaseTable.knows(session);
    if (!repeated) {
      leaseTable.open(session, settings.terms().ttlNanos(), now);
    }
    metadata
        .read(view -> view.server(request.server()))
        .ifPresent(entry -> registry.sync(entry, now));
    if (repeated) {
      return;
    }
    logger.info(
        "registered server={} incarnation={} session={} at={}",
        request.server(),
        request.incarnation(),
        session,
        request.endpoints().internal());
    events.record(
        EventKind.SERVER_REGISTERED,
        request.server(),
        Map.of("incarnation", Long.toString(request.incarnation()), "session", session.toString()));
    replicas.forget(request.server());
    if (older.isPresent()) {
      leaseTable.ended(older.get());
      sessions.ended(older.get(), request.server(), held, "a newer incarnation registered");
    } else {
      reconfigurator.serverChanged(request.server());
    }
  }
}
