package io.leasefs.master.leader;

import com.google.common.collect.BiMap;
import com.google.common.collect.HashBiMap;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.Causes;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.EventKind;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.log.Operation.EndSessions;
import io.leasefs.master.reconfig.ChunkCloser;
import io.leasefs.master.reconfig.ChunkLeases;
import io.leasefs.master.reconfig.Reconfigurator;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.PauseDetector;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import io.leasefs.server.events.EventSink;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Expires the sessions of silent chunkservers and clients, and with them their leases. */
final class SessionMonitor {
  private static final Logger logger = LoggerFactory.getLogger(SessionMonitor.class);

  private final BiMap<ClientId, SessionId> clientSessions = HashBiMap.create();
  private volatile Set<ServerId> unreachable = Set.of();
  private final ControlSettings settings;
  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final EventSink events;
  private final ServerView servers;
  private final ServerRegistry registry;
  private final PauseDetector pauses;
  private final LeaseTable leaseTable;
  private final ReplicaMap replicas;
  private final Reconfigurator reconfigurator;
  private final ChunkCloser closer;
  private final ChunkLeases leases;

  SessionMonitor(
      TermContext context,
      Proposer log,
      ServerRegistry registry,
      PauseDetector pauses,
      LeaseTable leaseTable,
      Reconfigurator reconfigurator,
      ChunkCloser closer,
      ChunkLeases leases) {
    this.leases = leases;
    this.settings = context.settings();
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.events = context.events();
    this.servers = context.servers();
    this.registry = registry;
    this.pauses = pauses;
    this.leaseTable = leaseTable;
    this.replicas = context.replicas();
    this.reconfigurator = reconfigurator;
    this.closer = closer;
  }

  /** Renews the client's session, which its request may also have opened or ended. */
  void clientActive(ClientId client) {
    Optional<SessionId> session =
        metadata.read(view -> view.client(client)).flatMap(ClientEntry::session);
    SessionId before =
        session.isPresent()
            ? clientSessions.put(client, session.get())
            : clientSessions.remove(client);
    if (before != null && !session.equals(Optional.of(before))) {
      leaseTable.ended(before);
    }
    session.ifPresent(id -> {
      leaseTable.open(id, settings.clientTtlNanos(), clock.nanos());
      if (!metadata.read(view -> view.evicted().contains(ClientKey.of(client)))) {
        leaseTable.heard(id, clock.nanos());
      }
    });
  }

  /** The time until a client's logged session expires. Starts timing it, if that is needed. */
  long remainingNanos(SessionId session) {
    leaseTable.open(session, settings.clientTtlNanos(), clock.nanos());
    return Math.max(0, leaseTable.endOf(session) - clock.nanos());
  }

  /** Ends a client's session before its time. It must not exclude other clients from anything. */
  void endEarly(SessionId session) {
    leaseTable.open(session, settings.clientTtlNanos(), clock.nanos());
    leaseTable.expireBy(session, clock.nanos());
  }

  /** Ends the sessions whose time has run out; returns the next deadline. */
  long expire(long now) {
    long excused = pauses.excusedNanos(now);
    List<SessionId> expired = leaseTable.expire(now - excused);
    if (!expired.isEmpty()) {
      endSessions(expired);
    }
    return leaseTable.nextEnd().map(end -> end + excused).orElse(Long.MAX_VALUE);
  }

  private void endSessions(List<SessionId> sessions) {
    Map<SessionId, ServerId> servers = new LinkedHashMap<>();
    Map<SessionId, List<ChunkHandle>> held = new LinkedHashMap<>();
    List<FileId> openFiles = new ArrayList<>();
    for (SessionId session : sessions) {
      Optional<SessionEntry> entry = metadata.read(view -> view.session(session));
      entry.flatMap(SessionEntry::server).ifPresent(server -> servers.put(session, server));
      openFiles.addAll(metadata.read(view -> view.openFiles(session)));
      held.put(session, metadata.read(view -> view.leasesOf(session)));
    }
    log.propose(
        new EndSessions(term.number(), sessions, clock.wallMillis()),
        new CompletableFuture<>(),
        _ -> {
          for (SessionId session : sessions) {
            leaseTable.ended(session);
            clientSessions.inverse().remove(session);
            ServerId server = servers.get(session);
            if (server != null) {
              ended(session, server, held.getOrDefault(session, List.of()), "ran out");
            }
          }
          closer.writerLeft(openFiles);
        },
        (committed, failure) -> {
          if (committed == null || !committed.result().isApplied()) {
            logger.warn(
                "end of sessions not logged sessions={} reason=\"{}\"",
                sessions,
                failure == null ? "rejected" : Causes.describe(failure));
            retryEnd(sessions);
          }
        });
  }

  /** The entry may still commit, so the sessions stay unrenewable until one is applied. */
  private void retryEnd(List<SessionId> sessions) {
    tasks.after(
        settings.terms().heartbeatNanos(),
        () -> endSessions(sessions.stream().filter(leaseTable::knows).toList()));
  }

  /** Handles the logged end of a chunkserver's session. */
  void ended(SessionId session, ServerId server, List<ChunkHandle> held, String why) {
    logger.info("session ended session={} server={} why=\"{}\"", session, server, why);
    events.record(
        EventKind.SESSION_ENDED, server, Map.of("session", session.toString(), "why", why));
    for (ChunkHandle chunk : held) {
      events.record(
          EventKind.LEASE_EXPIRED, server, chunk, leases.leaseVersion(chunk), Map.of("why", why));
    }
    Optional<ServerEntry> entry = metadata.read(view -> view.server(server));
    entry.ifPresent(now -> registry.sync(now, clock.nanos()));
    if (entry.isEmpty() || entry.get().session().isEmpty()) {
      replicas.forget(server);
    }
    reconfigurator.sessionEnded(held, server);
  }

  /** Chunkservers that readers need not try; any thread. */
  Set<ServerId> unreachable() {
    return unreachable;
  }

  void updateUnreachable(long now) {
    if (now - term.startNanos() < settings.terms().evidenceNanos()) {
      return;
    }
    Set<ServerId> missing = new TreeSet<>();
    for (Server server : servers.all()) {
      if (!servers.status(server.id()).isResponsive()) {
        missing.add(server.id());
        if (!unreachable.contains(server.id())) {
          silent(server);
        }
      }
    }
    unreachable = missing;
  }

  private void silent(Server server) {
    events.record(EventKind.SERVER_SILENT, server.id(), server.silence(clock.nanos()));
    reconfigurator.serverChanged(server.id());
  }
}
