package io.leasefs.master.state;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.api.ClientKey;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.Operation.ClientCall;
import io.leasefs.master.log.Operation.DrainServer;
import io.leasefs.master.log.Operation.EndSessions;
import io.leasefs.master.log.Operation.RegisterServer;
import io.leasefs.master.log.Operation.RemoveServer;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.Done;
import io.leasefs.master.log.OperationResult.Registered;
import io.leasefs.master.log.OperationResult.Rejected;
import io.leasefs.master.log.OperationResult.Value;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.session.ClientEntry;
import io.leasefs.master.state.session.MaintenanceTable;
import io.leasefs.master.state.session.RequestHistory;
import io.leasefs.master.state.session.ServerEntry;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.state.session.SessionTable;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** Applies the operations on servers, sessions and clients (protocol, section 1). */
final class SessionApplier {
  private final SessionTable sessions;
  private final RequestHistory history;
  private final IdentityTable identities;
  private final EvictedClients evicted;
  private final Namespace namespace;
  private final ChunkApplier chunkApplier;

  SessionApplier(
      SessionTable sessions,
      RequestHistory history,
      IdentityTable identities,
      EvictedClients evicted,
      Namespace namespace,
      ChunkApplier chunkApplier) {
    this.sessions = sessions;
    this.history = history;
    this.identities = identities;
    this.evicted = evicted;
    this.namespace = namespace;
    this.chunkApplier = chunkApplier;
  }

  /** The name of the identity that has a session, in secure mode. */
  Optional<String> owner(SessionId session) {
    return identities.owner(session);
  }

  // ---------------------------------------------------------------- servers

  Value register(RegisterServer operation, long ordinal) {
    ServerEntry old = sessions.server(operation.server());
    boolean replaced = old != null && isReplaced(old.disks(), operation.disks());
    boolean oldImage =
        operation.disks().stream().anyMatch(disk -> sessions.isOldImage(disk, operation.lineage()))
            || (old != null && !replaced && !follows(operation, old));
    if (oldImage) {
      checkRestored(operation);
    }
    if (old != null && (replaced || oldImage)) {
      checkReplacement(operation, old);
    }
    if (old != null && operation.incarnation() == old.incarnation()) {
      return new Registered(
          old.session()
              .orElseThrow(() ->
                  new LeaseFsException(
                      ErrorCode.UNKNOWN_SESSION,
                      operation.server()
                          + ": the session of incarnation "
                          + old.incarnation()
                          + " has ended; register a new one")));
    }
    checkDisks(operation);
    if (old != null) {
      old.session().ifPresent(session -> end(session, ordinal, operation.wallMillis()));
    }
    SessionId session = new SessionId(ordinal);
    sessions.add(
        new SessionEntry(
            session,
            operation.ttlNanos(),
            Optional.of(operation.server()),
            operation.incarnation(),
            Optional.empty()));
    sessions.put(
        new ServerEntry(
            operation.server(),
            operation.endpoints(),
            operation.rack(),
            operation.incarnation(),
            operation.nonce(),
            operation.bootId(),
            operation.disks(),
            Optional.of(session),
            old != null && old.draining(),
            operation.wallMillis()));
    for (DiskId disk : operation.disks()) {
      sessions.registered(disk, operation.incarnation(), operation.lineage());
    }
    return new Registered(session);
  }

  Value recordStop(Operation.RecordStop operation) {
    if (namespace.has(RuleChange.CLEAN_STOPS)
        && require(operation.server()).incarnation() == operation.incarnation()) {
      sessions.stopped(operation.server(), operation.wallMillis());
    }
    return Done.DONE;
  }

  /** Whether this is a retry of the logged registration, or a later one. */
  private static boolean follows(RegisterServer operation, ServerEntry old) {
    return operation.incarnation() == old.incarnation()
        ? operation.nonce() == old.nonce()
        : operation.incarnation() > old.incarnation();
  }

  /** An old image believes its outdated replicas to be certain, so it must have abandoned them. */
  private static void checkRestored(RegisterServer operation) {
    if (!operation.lineage().restored()) {
      throw new LeaseFsException(
          ErrorCode.OLD_IMAGE,
          operation.server()
              + ": its data directory is an old image or a clone: a newer copy has registered,"
              + " and may have acknowledged writes that this one lacks");
    }
  }

  private static boolean isReplaced(List<DiskId> before, List<DiskId> now) {
    return !before.isEmpty() && !now.isEmpty() && Collections.disjoint(before, now);
  }

  /**
   * A server whose disk was replaced or restored has a lower incarnation count. Its registration
   * does not prove that the process with the old disk is dead, because both directories can be in
   * use at once. It must therefore wait for the old session to end, and then raise its incarnation
   * above the logged one.
   */
  private static void checkReplacement(RegisterServer operation, ServerEntry old) {
    if (old.session().isPresent()) {
      throw new LeaseFsException(
          ErrorCode.BUSY,
          operation.server()
              + ": a process with another disk, "
              + old.disks()
              + ", is registered under this name, and its session has not ended");
    }
    if (operation.incarnation() <= old.incarnation()) {
      throw new LeaseFsException(
          ErrorCode.UNKNOWN_SESSION,
          operation.server()
              + ": its disk has changed, and incarnation "
              + operation.incarnation()
              + " is not above the logged "
              + old.incarnation());
    }
  }

  private void checkDisks(RegisterServer operation) {
    Set<DiskId> disks = new HashSet<>(operation.disks());
    for (ServerEntry other : sessions.servers().values()) {
      if (!other.server().equals(operation.server())) {
        for (DiskId disk : other.disks()) {
          if (disks.contains(disk)) {
            throw invalid(operation.server() + ": disk " + disk + " belongs to " + other.server());
          }
        }
      }
    }
  }

  Value drain(DrainServer operation) {
    sessions.put(require(operation.server()).withDraining(!operation.undo()));
    return Done.DONE;
  }

  Value setMaintenance(Operation.SetMaintenance operation) {
    namespace.level.require(RuleChange.MAINTENANCE);
    operation.servers().forEach(this::require);
    var window = new MaintenanceTable.Window(operation.wallMillis(), operation.durationMillis());
    operation.servers().forEach(server -> sessions.maintenance().set(server, window));
    return Done.DONE;
  }

  Value remove(RemoveServer operation) {
    ServerEntry server = require(operation.server());
    if (server.session().isPresent()) {
      throw new LeaseFsException(
          ErrorCode.NOT_EMPTY, server.server() + ": is still running; stop it first");
    }
    long onlyLearners =
        namespace.chunks.learning().stream()
            .map(namespace.chunks::get)
            .filter(chunk -> chunk.learnerAt(server.server()).isPresent())
            .filter(chunk -> chunk.active().memberAt(server.server()).isEmpty())
            .count();
    long members = namespace.chunks.countAt(server.server()) - onlyLearners;
    if (members > 0) {
      throw new LeaseFsException(
          ErrorCode.NOT_EMPTY,
          server.server() + ": holds " + members + " replicas that are not yet rebuilt elsewhere");
    }
    chunkApplier.removeLearners(server.server());
    sessions.remove(server.server());
    return Done.DONE;
  }

  private ServerEntry require(ServerId server) {
    ServerEntry entry = sessions.server(server);
    if (entry == null) {
      throw new LeaseFsException(ErrorCode.NOT_FOUND, server + ": no such server");
    }
    return entry;
  }

  // ---------------------------------------------------------------- ending sessions

  Value end(EndSessions operation, long ordinal, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    for (SessionId session : operation.sessions()) {
      end(session, ordinal, operation.wallMillis());
    }
    return Done.DONE;
  }

  /** Ends a session and removes everything that depends on it. Does nothing if it is unknown. */
  void end(SessionId session, long ordinal, long wallMillis) {
    SessionEntry entry = sessions.session(session);
    if (entry == null) {
      return;
    }
    sessions.end(session, ordinal);
    identities.removeSession(session);
    if (entry.server().isPresent()) {
      chunkApplier.endSession(session);
      ServerEntry server = sessions.server(entry.server().get());
      if (server != null) {
        sessions.put(server.withSession(Optional.empty()));
      }
    }
    if (entry.client().isPresent()) {
      evicted.sessionEnding(ClientKey.of(entry.client().get()), session, ordinal);
      List<FileId> open = List.copyOf(namespace.writers.openFiles(session));
      namespace.holds.endSession(session);
      namespace.changes.unfinished.endSession(session);
      open.forEach(file -> namespace.objectLocks.closed(file, wallMillis));
      history.end(entry.client().get(), ordinal, wallMillis);
    }
  }

  // ---------------------------------------------------------------- clients

  /** Called when an opening ends before its session does. */
  void closed(FileId file, SessionId session) {
    Optional.ofNullable(sessions.session(session))
        .flatMap(SessionEntry::client)
        .ifPresent(client -> evicted.closed(file, ClientKey.of(client)));
  }

  /**
   * Executes a request at most once: a retry gets the original result. Creates the client's session
   * if it has none. A rejection that a retry may overcome is not stored.
   */
  OperationResult once(
      ClientCall call, long forgotten, long ordinal, Function<SessionId, Value> body) {
    ClientId id = call.id().client();
    ClientEntry client = history.client(id);
    if (client != null) {
      identities.checkClient(id, call.caller());
    }
    OperationResult known = history.find(call.id());
    if (known != null) {
      return known;
    }
    if (!history.admit(call.id())) {
      return new Rejected(
          ErrorCode.BUSY,
          "request " + call.id() + ": too far ahead of the oldest unanswered request");
    }
    if (client == null && call.id().newestForgetting() < forgotten) {
      return new Rejected(
          ErrorCode.UNKNOWN_SESSION,
          "client " + id + " connected too long ago and may have been forgotten");
    }
    if (evicted.refusesChanges(ClientKey.of(id))) {
      return new Rejected(EvictedClients.refusal(ErrorCode.FENCED, ClientKey.of(id)));
    }
    SessionId session;
    if (client != null && client.session().isPresent()) {
      session = client.session().get();
    } else {
      session = new SessionId(ordinal);
      history.begin(id, session);
      identities.addClient(id, call.caller());
      identities.addSession(session, IdentityTable.SessionKind.WRITE, call.caller());
      history.admit(call.id());
      sessions.add(
          new SessionEntry(session, call.ttlNanos(), Optional.empty(), 0, Optional.of(id)));
    }
    OperationResult result;
    try {
      result = new Applied(body.apply(session));
    } catch (LeaseFsException e) {
      result = new Rejected(e);
    }
    boolean keep =
        !(result instanceof Rejected rejected)
            || rejected.code().reaction() == ErrorCode.Reaction.TELL;
    if (keep) {
      history.record(call.id(), result);
    }
    return result;
  }
}
