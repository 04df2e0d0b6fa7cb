package io.leasefs.master.heartbeat;

import io.leasefs.common.api.Heartbeat.FailedMember;
import io.leasefs.common.api.Heartbeat.HeldLease;
import io.leasefs.common.api.Heartbeat.PageRequest;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.ReportPage;
import io.leasefs.common.api.Heartbeat.Request;
import io.leasefs.common.api.Heartbeat.SealAnswer;
import io.leasefs.common.api.Heartbeat.VersionStarted;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.FullReports;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.SlowServers;
import io.leasefs.master.gc.ReplicaVerifier;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.reconfig.ChunkLeases;
import io.leasefs.master.reconfig.FailureReports;
import io.leasefs.master.reconfig.ReconfigurationDriver;
import io.leasefs.master.reconfig.SealTracker;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.server.events.EventSink;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/** Hands each part of a heartbeat to the component that it concerns. */
public final class ReportProcessor {
  private final Clock clock;
  private final Term term;
  private final EventSink events;
  private final ServerRegistry registry;
  private final ReplicaMap replicas;
  private final FullReports fullReports;
  private final SlowServers slowServers;
  private final LeaseTable leaseTable;
  private final ReplicaVerifier verifier;
  private final SealTracker seals;
  private final ReconfigurationDriver driver;
  private final FailureReports failures;
  private final ChunkLeases leases;

  private Consumer<ServerId> respond = _ -> {};

  public ReportProcessor(
      TermContext context,
      ServerRegistry registry,
      SlowServers slowServers,
      LeaseTable leaseTable,
      ReplicaVerifier verifier,
      SealTracker seals,
      ReconfigurationDriver driver,
      FailureReports failures,
      ChunkLeases leases) {
    this.leases = leases;
    this.failures = failures;
    this.driver = driver;
    this.seals = seals;
    this.verifier = verifier;
    this.leaseTable = leaseTable;
    this.slowServers = slowServers;
    this.clock = context.clock();
    this.term = context.term();
    this.events = context.events();
    this.registry = registry;
    this.replicas = context.replicas();
    this.fullReports =
        new FullReports(
            replicas,
            context.clock(),
            context.settings().terms().heartbeatNanos(),
            context.tasks()::background,
            server -> respond.accept(server));
  }

  /** The listener sends a response to a server for which there is a new page request. */
  void onPageRequest(Consumer<ServerId> listener) {
    respond = listener;
  }

  void apply(Server server, Request request) {
    ServerId id = server.id();
    registry.reported(server, request);
    slowServers.reported(id, request.copies().peerRates(), clock.nanos());
    List<ReplicaReport> reported = applyReplicas(request);
    leases.givenBack(id, server, request.released(), /* revoked= */ false);
    leases.givenBack(id, server, request.revocationsAcknowledged(), /* revoked= */ true);
    // A server that has not seen this term may still accept a grant of an older one.
    if (request.heldInFull().isPresent() && request.highestTerm() == term.withGeneration()) {
      List<HeldLease> held = request.heldInFull().get();
      leases.neverHeld(id, leaseTable.neverHeld(request.session(), held));
    }
    for (SealAnswer answer : request.sealAnswers()) {
      driver.sealAnswered(id, request.incarnation(), answer);
    }
    for (VersionStarted start : request.versionStarts()) {
      replicas.started(id, start.chunk(), start.replica(), start.version());
      driver.versionStarted(id, request.incarnation(), start);
    }
    request.verifyAnswers().forEach(answer -> verifier.answered(id, answer));
    for (FailedMember failed : request.failedMembers()) {
      failures.memberFailed(id, failed);
    }
    for (ReplicaReport report : reported) {
      driver.reported(id, report);
    }
    seals.reported(id, reported);
  }

  /** Returns the replica reports that were applied. */
  private List<ReplicaReport> applyReplicas(Request request) {
    ServerId server = request.server();
    record(server, request.replicas());
    request.replicasGone().forEach(chunk -> replicas.remove(server, chunk));
    List<ReplicaReport> applied = new ArrayList<>(request.replicas());

    // The page is newer than the changes that travel with it.
    Optional<ReportPage> page = request.page().filter(any -> isOfThisTerm(request));
    List<ReplicaReport> listed =
        fullReports.heartbeat(server, request.session(), request.inventoryEpoch(), page);
    record(server, listed);
    applied.addAll(listed);
    if (request.session().value() > term.startOrdinal()) {
      failures.listedAfterRegistration(listed);
    }
    registry.reportedInFull(server, fullReports.isComplete(server));
    return applied;
  }

  Optional<PageRequest> pageRequest(ServerId server) {
    return fullReports.request(server);
  }

  /** Changes that followed a report of an earlier term may have gone only to that term's leader. */
  private boolean isOfThisTerm(Request request) {
    return request.highestTerm() == term.withGeneration()
        || request.session().value() > term.startOrdinal();
  }

  private void record(ServerId server, List<ReplicaReport> reports) {
    List<Optional<ReplicaReport>> previous = replicas.put(server, reports);
    for (int i = 0; i < reports.size(); i++) {
      recordCorruption(server, previous.get(i), reports.get(i));
    }
  }

  private void recordCorruption(
      ServerId server, Optional<ReplicaReport> previous, ReplicaReport report) {
    Optional<ReplicaReport> damagedBefore =
        previous.filter(before -> before.state() == ReplicaState.DAMAGED);
    if (report.state() == ReplicaState.DAMAGED) {
      if (damagedBefore.isEmpty()) {
        event(EventKind.REPLICA_DAMAGED, server, report);
      }
    } else if (damagedBefore.isPresent()
        && damagedBefore.get().replica().equals(report.replica())) {
      event(EventKind.REPLICA_MENDED, server, report);
    }
  }

  private void event(EventKind kind, ServerId server, ReplicaReport report) {
    events.record(
        kind,
        server,
        report.spec().handle(),
        report.accepted(),
        Map.of("replica", report.replica().toString()));
  }
}
