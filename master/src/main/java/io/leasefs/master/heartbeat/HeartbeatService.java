package io.leasefs.master.heartbeat;

import io.leasefs.common.api.Copies;
import io.leasefs.common.api.Heartbeat.Command;
import io.leasefs.common.api.Heartbeat.Request;
import io.leasefs.common.api.Heartbeat.Response;
import io.leasefs.common.api.Heartbeat.Status;
import io.leasefs.common.api.SessionChanges;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.LeaseGrant;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.CopyPolicy;
import io.leasefs.master.cluster.ProbeRing;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.heartbeat.HeartbeatStreams.Accepted;
import io.leasefs.master.heartbeat.HeartbeatStreams.Stream;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.lease.LeaseTable.Answer;
import io.leasefs.master.log.Operation;
import io.leasefs.master.mirror.ChunkLeaseFence;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Handles heartbeats during one term. A request takes effect on arrival, but is answered, and its
 * session renewed, only after a later barrier has been applied in this term. The newest request is
 * answered again whenever there are new grants or commands. Control loop only.
 */
public final class HeartbeatService {
  /** Limits the barriers for renewals to 100 per second. */
  private static final long BARRIER_PAUSE_NANOS = 10_000_000;

  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final ServerView servers;
  private final ServerRegistry registry;
  private final LeaseTable leaseTable;
  private final EndedSessions endedSessions;
  private final Outbox outbox;
  private final CopyPolicy copyPolicy;
  private final HeartbeatStreams connections;
  private final Map<ServerId, Stream> streams;
  private final Reconfigurator reconfigurator;
  private final ChunkLeaseFence fence;
  private final Runnable onRollback;

  private final ProbeRing probes;
  private final Backlog<Stream> replies;
  private final Backlog<ServerId> updates;
  private final Backlog<ServerId> repeats;
  private final ReportProcessor reports;

  /** The servers whose last response left commands, grants or revocations outstanding. */
  private final Set<ServerId> outstanding = new LinkedHashSet<>();

  /** The requests that the next barrier will confirm. */
  private Map<Stream, Request> unbacked = new LinkedHashMap<>();

  private boolean barrierInFlight;
  private long nextBarrierNanos = Long.MIN_VALUE;

  /**
   * @param onRollback runs when a server has certainly seen entries that this log lacks
   */
  public HeartbeatService(
      TermContext context,
      Proposer log,
      ServerRegistry registry,
      LeaseTable leaseTable,
      Outbox outbox,
      CopyPolicy copyPolicy,
      HeartbeatStreams connections,
      Reconfigurator reconfigurator,
      ChunkLeaseFence fence,
      Runnable onRollback,
      ReportProcessor reports) {
    this.reports = reports;
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.servers = context.servers();
    this.registry = registry;
    this.leaseTable = leaseTable;
    this.endedSessions = new EndedSessions(metadata);
    this.outbox = outbox;
    this.copyPolicy = copyPolicy;
    this.connections = connections;
    this.streams = connections.byServer;
    this.reconfigurator = reconfigurator;
    this.fence = fence;
    this.onRollback = onRollback;
    this.probes = new ProbeRing(settings.terms().ttlNanos());
    this.replies = new Backlog<>(clock, context.tasks()::urgent, this::answer);
    this.updates = new Backlog<>(clock, context.tasks()::urgent, this::sendUpdates);
    this.repeats = new Backlog<>(clock, context.tasks()::urgent, this::sendAgain);
    reports.onPageRequest(this::answerServer);
  }

  /** Adopts the open streams. Requests received in earlier terms renew nothing. */
  public void start() {
    streams.forEach((server, stream) -> {
      stream.newest = null;
      stream.backed = null;
      registry.connected(server);
    });
  }

  void closed(Stream stream) {
    if (!stream.open) {
      return;
    }
    stream.open = false;
    stream.broken.accept("closed");
    ServerId server = stream.server;
    if (server != null && streams.remove(server, stream)) {
      servers.disconnected(server);
      if (term.serving()) {
        reconfigurator.serverChanged(server);
      }
    }
  }

  void received(Stream stream, Request request) {
    received(stream, request, log.alone());
  }

  /**
   * @param fresh everything committed before the request arrived has been applied here
   */
  private void received(Stream stream, Request request, boolean fresh) {
    if (!stream.open) {
      return;
    }
    if (isAheadOfLog(request)) {
      if (fresh) {
        onRollback.run();
        stream.responses.accept(emptyResponse(request, Status.NOT_LEADER));
        return;
      }
      // Another master may have become leader and sent those entries.
      log.afterBarrier((good, failure) -> {
        if (good) {
          received(stream, request, /* fresh= */ true);
        }
      });
      if (request.highestTerm() <= term.withGeneration()) {
        return;
      }
    }
    Status refused = refuse(request);
    if (refused == Status.NOT_LEADER || (refused != Status.OK && fresh)) {
      stream.responses.accept(emptyResponse(request, refused));
      return;
    }
    if (refused != Status.OK) {
      // A newer leader may know the session, and a wrong refusal would end its leases.
      log.afterBarrier((good, failure) -> {
        if (good) {
          received(stream, request, /* fresh= */ true);
        }
      });
      return;
    }
    ServerId id = request.server();
    if (isLate(request)) {
      return;
    }
    reconfigurator.adoptLeasesOf(request.session());
    Server server = servers.find(id);
    if (server == null || !leaseTable.heard(request.session(), clock.nanos())) {
      // The session's end is being logged; do not answer until the outcome is known.
      return;
    }
    Stream before = streams.put(id, stream);
    if (before != stream) {
      stream.server = id;
      registry.connected(id);
      outbox.resend(id);
      if (before != null && before.open) {
        before.open = false;
        before.broken.accept("replaced by a newer stream of " + id);
      }
    }
    boolean wasSilent =
        clock.nanos() - server.lastContactNanos() >= settings.terms().evidenceNanos();
    registry.heard(id, clock.nanos(), request.disks());
    Request last = stream.newest;
    if (last == null || request.sequence() > last.sequence()) {
      stream.newest = request;
      unbacked.put(stream, request);
    }
    connections.accepted.put(id, new Accepted(request.session(), request.sequence()));
    probes.reported(server, request.observations());
    copyPolicy.reported(request.copies().rate());
    reports.apply(server, request);
    if (request.stopping() && server.stoppedMillis().isEmpty()) {
      recordStop(server);
    }
    if (before != stream || wasSilent) {
      reconfigurator.serverChanged(id);
    }
    pumpBarrier();
  }

  /**
   * Whether a newer request of the session has already arrived. A late one must neither undo its
   * reports nor replace its stream; whatever still matters is sent again.
   */
  private boolean isLate(Request request) {
    Accepted newest = connections.accepted.get(request.server());
    return newest != null
        && newest.session().equals(request.session())
        && newest.sequence() >= request.sequence();
  }

  /** Whether a server of this cluster has seen log entries or a term that this leader lacks. */
  private boolean isAheadOfLog(Request request) {
    if (!request.clusterId().equals(metadata.read(view -> view.clusterId().orElse("")))) {
      return false;
    }
    term.serverHasSeen(request.server(), request.highestOrdinal(), request.highestTerm());
    return term.serving()
        && (request.highestOrdinal() > metadata.read(StateView::lastApplied)
            || request.highestTerm() > term.withGeneration()
            || metadata.read(view -> view.restores().isOfAnotherRestore(request.highestOrdinal())));
  }

  private Status refuse(Request request) {
    if (!term.serving() || request.highestTerm() > term.withGeneration()) {
      return Status.NOT_LEADER;
    }
    String cluster = metadata.read(view -> view.clusterId().orElse(""));
    if (!request.clusterId().equals(cluster)) {
      return Status.WRONG_CLUSTER;
    }
    Optional<ServerEntry> logged = metadata.read(view -> view.server(request.server()));
    // A server of release 0.7 may have registered while the upgrade was being finalized.
    if (logged.isEmpty() || !request.release().supports(metadata.read(StateView::featureLevel))) {
      return Status.UNKNOWN_SESSION;
    }
    if (request.incarnation() < logged.get().incarnation()) {
      return Status.STALE_INCARNATION;
    }
    return logged.get().session().equals(Optional.of(request.session()))
            && request.incarnation() == logged.get().incarnation()
            && leaseTable.knows(request.session())
        ? Status.OK
        : Status.UNKNOWN_SESSION;
  }

  private Response emptyResponse(Request request, Status status) {
    Optional<ServerAddress> hint = Optional.empty();
    return new Response(
        metadata.read(view -> view.clusterId().orElse("")),
        term.withGeneration(),
        term.leader().orElse(settings.self()),
        ++connections.responseNumber,
        request.sequence(),
        status,
        hint,
        0,
        List.of(),
        List.of(),
        List.of(),
        0,
        Optional.empty(),
        List.of(),
        /* usesErasureCoding= */ false,
        Copies.Rate.DEFAULT,
        FeatureLevel.INITIAL,
        List.of(),
        Optional.empty(),
        Optional.empty());
  }

  /** Without the log entry, the next leader takes the stop for a crash. */
  private void recordStop(Server server) {
    long wallMillis = clock.wallMillis();
    registry.stopReported(server, wallMillis);
    log.propose(
        new Operation.RecordStop(server.id(), server.incarnation(), wallMillis), (_, _) -> {});
  }

  /** Starts a barrier for the requests that have arrived, unless one is in flight. */
  public void pumpBarrier() {
    if (barrierInFlight || unbacked.isEmpty()) {
      return;
    }
    if (!log.alone() && clock.nanos() < nextBarrierNanos) {
      return;
    }
    nextBarrierNanos = clock.nanos() + BARRIER_PAUSE_NANOS;
    barrierInFlight = true;
    Map<Stream, Request> backs = unbacked;
    unbacked = new LinkedHashMap<>();
    log.afterBarrier((good, failure) -> {
      barrierInFlight = false;
      if (good) {
        backs.forEach(this::backed);
      }
      pumpBarrier();
    });
  }

  private void answerServer(ServerId server) {
    Stream stream = streams.get(server);
    if (stream != null) {
      answer(stream);
    }
  }

  private void backed(Stream stream, Request request) {
    stream.backed = request;
    replies.addAll(List.of(stream));
  }

  /** When the next barrier may start, if one is needed. */
  public long nextDeadline() {
    return !unbacked.isEmpty() && !barrierInFlight ? nextBarrierNanos : Long.MAX_VALUE;
  }

  /** Sends new grants, revocations and commands. */
  public void flush() {
    Set<ServerId> servers = new TreeSet<>(outbox.drainUpdates());
    for (SessionId session : leaseTable.drainUpdates()) {
      metadata
          .read(view -> view.session(session))
          .flatMap(SessionEntry::server)
          .ifPresent(servers::add);
    }
    updates.addAll(servers);
  }

  private void sendUpdates(ServerId server) {
    Stream stream = streams.get(server);
    if (stream != null
        && stream.newest != null
        && (outbox.hasUpdates(server) || leaseTable.hasUnsent(stream.newest.session()))) {
      answer(stream);
    }
  }

  /** Resends all outstanding commands, grants and revocations. */
  public void repeat() {
    repeats.addAll(outstanding);
  }

  private void sendAgain(ServerId server) {
    outstanding.remove(server);
    Stream stream = streams.get(server);
    if (stream != null && stream.newest != null && hasOutstanding(stream.newest)) {
      answer(stream);
    }
  }

  private boolean hasOutstanding(Request request) {
    return !outbox.isEmpty(request.server()) || leaseTable.hasUpdates(request.session());
  }

  /**
   * Replies to the newest request that a barrier has confirmed. The renewal counts from that
   * request, while the server's leases are taken from the newest request received. Replying only to
   * the newest request would never renew if requests arrived faster than barriers complete.
   */
  private void answer(Stream stream) {
    Request request = stream.newest;
    Request backed = stream.backed;
    if (request == null
        || backed == null
        || !stream.open
        || !backed.session().equals(request.session())
        || backed.incarnation() != request.incarnation()
        || !leaseTable.knows(request.session())) {
      return;
    }
    SessionId session = request.session();
    Server server = servers.find(request.server());
    if (server == null || leaseTable.isEnding(session)) {
      return;
    }
    if (!fence.mayAnswer(request.server(), session)) {
      return;
    }
    Answer answer = leaseTable.answer(session, request.heldDigest(), request.heldInFull());
    long now = clock.nanos();
    List<LeaseGrant> grants = grants(answer);
    Optional<SessionChanges> ended =
        !grants.isEmpty() && !knowsEvictions(request)
            ? Optional.of(endedSessions.complete())
            : notice(stream, request, now);
    List<Command> commands = outbox.take(request.server(), now);
    if (hasOutstanding(request)) {
      outstanding.add(request.server());
    }
    stream.responses.accept(
        new Response(
            request.clusterId(),
            term.withGeneration(),
            settings.self(),
            ++connections.responseNumber,
            backed.sequence(),
            answer.needFull() ? Status.NEED_FULL_REPORT : Status.OK,
            Optional.empty(),
            answer.ttlNanos(),
            grants,
            answer.revocations(),
            commands,
            metadata.read(StateView::lastApplied),
            reports.pageRequest(request.server()),
            List.of(),
            metadata.read(view -> view.stripes().areUsed()),
            copyPolicy.rate(),
            metadata.read(StateView::featureLevel),
            probes.targets(server.id(), now),
            ended,
            fence.permitNanos()));
  }

  /**
   * Whether the server has told this leader that it knows the ended sessions of evicted clients.
   */
  public boolean knowsEvictions(ServerId server) {
    Stream stream = streams.get(server);
    return stream != null && stream.newest != null && knowsEvictions(stream.newest);
  }

  private boolean knowsEvictions(Request request) {
    return request.knownDeadWatermark()
        >= metadata.read(view -> view.evicted().requiredWatermark());
  }

  /** A server passes each notice to all its primaries, so it gets at most two per interval. */
  private Optional<SessionChanges> notice(Stream stream, Request request, long now) {
    if (now < stream.nextNoticeNanos) {
      return Optional.empty();
    }
    Optional<SessionChanges> notice = endedSessions.since(request.knownDeadWatermark(), now);
    if (notice.isPresent()) {
      stream.nextNoticeNanos = now + settings.terms().heartbeatNanos() / 2;
    }
    return notice;
  }

  private List<LeaseGrant> grants(Answer answer) {
    List<LeaseGrant> grants = new ArrayList<>();
    for (LeaseTable.Lease lease : answer.grants()) {
      ChunkEntry entry = metadata.read(view -> view.chunkOrSpare(lease.chunk())).orElse(null);
      if (entry != null
          && entry.lease().isPresent()
          && entry.lease().get().version() == lease.version()
          && !entry.lease().get().revoked()) {
        grants.add(grant(metadata, servers, entry));
      }
    }
    return grants;
  }

  /** Builds the grant message for a chunk's lease. */
  public static LeaseGrant grant(StateReads metadata, ServerView servers, ChunkEntry entry) {
    Map<ServerId, ServerAddress> peers = new TreeMap<>();
    for (Member member : entry.active().members()) {
      Server server = servers.find(member.server());
      if (server != null) {
        peers.put(member.server(), server.endpoints().internal());
      }
    }
    long fenceFloor = metadata.file(entry).map(FileEntry::fenceFloor).orElse(0L);
    return new LeaseGrant(
        entry.spec(),
        entry.lease().orElseThrow().token(),
        entry.active(),
        peers,
        fenceFloor,
        entry.fixedLength().orElse(0));
  }
}
