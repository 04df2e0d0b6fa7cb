package io.leasefs.master.state;

import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.TreeMultimap;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.LockApi.ClaimId;
import io.leasefs.common.api.LockApi.LockRequest;
import io.leasefs.common.api.LockApi.RangeRequest;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.log.LockUpdate;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationResult;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The logged state of locks. A lock is a queue of claims whose first is the holder, so the
 * operation that removes a holder also grants the lock to the next claim. The public methods only
 * read.
 */
public final class LockTable {
  /**
   * A lock session.
   *
   * @param elapsedNanos how much of the TTL is known to have passed since the last renewal
   */
  public record Session(
      SessionId id, String owner, long ttlNanos, boolean detached, long elapsedNanos) {}

  /**
   * A holder or a waiter.
   *
   * @param token the ordinal of the grant; 0 while waiting
   */
  public record Claim(ClaimId id, String name, String value, long token, long acquiredMillis) {}

  private static final class SessionState {
    Session session;

    /** No claim with this number or a lower one is added any more. */
    long highestNumber;

    final NavigableMap<Long, String> claimedNames = new TreeMap<>();
    final NavigableSet<Long> revoked = new TreeSet<>();

    SessionState(Session session) {
      this.session = session;
    }
  }

  private final NavigableMap<SessionId, SessionState> sessions = new TreeMap<>();
  private final NavigableMap<String, SequencedMap<ClaimId, Claim>> queues = new TreeMap<>();
  private final IdentityTable identities;
  private final NavigableMap<SessionId, ClientKey> clients = new TreeMap<>();
  private final TreeMultimap<ClientKey, SessionId> sessionsByClient = TreeMultimap.create();
  private RangeLockTable ranges = new RangeLockTable();
  private int claimCount;
  private long grantCount;
  private long firstToken = Long.MAX_VALUE;

  LockTable(IdentityTable identities) {
    this.identities = identities;
  }

  public Optional<Session> session(SessionId id) {
    return Optional.ofNullable(sessions.get(id)).map(state -> state.session);
  }

  public List<Session> sessions() {
    return sessions.values().stream().map(state -> state.session).toList();
  }

  /** Empty below feature level 4, and if the master could not tell whose session it is. */
  public Optional<ClientKey> clientOf(SessionId id) {
    return Optional.ofNullable(clients.get(id));
  }

  /** The lowest key of a client with a session that is not below this one. */
  @Nullable ClientKey ceiling(ClientKey from) {
    return sessionsByClient.keySet().ceiling(from);
  }

  public List<SessionId> sessionsOf(ClientKey client) {
    return List.copyOf(sessionsByClient.get(client));
  }

  /** The numbers of a session's revoked claims; absent if the session has ended. */
  public Optional<List<Long>> revoked(SessionId id) {
    return Optional.ofNullable(sessions.get(id)).map(state -> List.copyOf(state.revoked));
  }

  /** The locks that the session holds or waits for. */
  public List<Claim> claimsOf(SessionId id) {
    List<Claim> claims = new ArrayList<>();
    SessionState state = sessions.get(id);
    if (state != null) {
      state.claimedNames.forEach(
          (number, name) -> claims.add(claim(name, new ClaimId(id, number)).orElseThrow()));
    }
    return claims;
  }

  public Optional<Claim> holder(String name) {
    return Optional.ofNullable(queues.get(name)).map(queue -> queue.firstEntry().getValue());
  }

  public Optional<Claim> claim(String name, ClaimId id) {
    return Optional.ofNullable(queues.get(name)).map(queue -> queue.get(id));
  }

  /** The holders of the locks whose names sort after {@code after}. */
  public List<Claim> holders(String after, int limit) {
    List<Claim> page = new ArrayList<>();
    var rest = queues.tailMap(after, false).values().iterator();
    while (page.size() < limit && rest.hasNext()) {
      page.add(rest.next().firstEntry().getValue());
    }
    return page;
  }

  public int waiters(String name) {
    var queue = queues.get(name);
    return queue == null ? 0 : queue.size() - 1;
  }

  public RangeLockTable ranges() {
    return ranges;
  }

  public int sessionCount() {
    return sessions.size();
  }

  public int heldCount() {
    return queues.size();
  }

  public int waiterCount() {
    return claimCount - queues.size();
  }

  /** The number of grants since the cluster was created. */
  public long grantCount() {
    return grantCount;
  }

  /** The smallest token that any lock has had; {@code Long.MAX_VALUE} before the first grant. */
  long firstToken() {
    return firstToken;
  }

  OperationResult.Value open(Operation.OpenLockSession operation, long ordinal) {
    SessionId id = new SessionId(ordinal);
    sessions.put(
        id,
        new SessionState(
            new Session(id, operation.owner(), operation.ttlNanos(), operation.detached(), 0)));
    identities.addSession(id, IdentityTable.SessionKind.LOCK, operation.creator());
    operation.client().ifPresent(client -> setClient(id, client));
    return new OperationResult.Registered(id);
  }

  OperationResult.Value apply(Operation.UpdateLocks operation, long ordinal, long entryTerm) {
    Terms.checkSame(operation.term(), entryTerm);
    List<String> changed = new ArrayList<>();
    for (LockUpdate update : operation.updates()) {
      switch (update) {
        case LockUpdate.Acquire c -> acquire(c.request(), changed);
        case LockUpdate.Release c -> release(c.claim(), changed);
        case LockUpdate.Revoke c -> revoke(c.name(), c.token(), changed);
        case LockUpdate.SetRange c -> setRange(c.request());
        case LockUpdate.EndSession c -> endSession(c.session(), changed);
        case LockUpdate.SetClient c -> setClient(c.session(), c.client());
        case LockUpdate.Elapsed c -> setElapsed(c.session(), c.nanos());
      }
    }
    // Granting last skips the waiters that this operation removes, and uses a token once per lock.
    for (String name : changed) {
      holder(name)
          .filter(first -> first.token() == 0)
          .ifPresent(first -> grant(first, ordinal, operation.wallMillis()));
    }
    return OperationResult.Done.DONE;
  }

  /** Ends all sessions. After a log rollback, this table no longer tells who holds a lock. */
  void clear() {
    sessions.keySet().forEach(identities::removeSession);
    sessions.clear();
    clients.clear();
    sessionsByClient.clear();
    queues.clear();
    claimCount = 0;
    ranges = new RangeLockTable();
  }

  private void acquire(LockRequest request, List<String> changed) {
    SessionState state = sessions.get(request.claim().session());
    if (state == null || request.claim().number() <= state.highestNumber) {
      return;
    }
    state.highestNumber = request.claim().number();
    if (request.queue() || !queues.containsKey(request.name())) {
      add(new Claim(request.claim(), request.name(), request.value(), 0, 0));
      changed.add(request.name());
    }
  }

  private void setRange(RangeRequest request) {
    SessionState state = sessions.get(request.claim().session());
    if (state != null && request.claim().number() > state.highestNumber) {
      state.highestNumber = request.claim().number();
      ranges.set(request.name(), request.claim().session(), request.range());
    }
  }

  private void add(Claim claim) {
    stateOf(claim).claimedNames.put(claim.id().number(), claim.name());
    queues.computeIfAbsent(claim.name(), _ -> new LinkedHashMap<>(2)).putLast(claim.id(), claim);
    claimCount++;
  }

  private void grant(Claim claim, long token, long wallMillis) {
    Claim granted = new Claim(claim.id(), claim.name(), claim.value(), token, wallMillis);
    requireNonNull(queues.get(claim.name())).put(claim.id(), granted);
    firstToken = Math.min(firstToken, token);
    grantCount++;
  }

  private void release(ClaimId id, List<String> changed) {
    SessionState state = sessions.get(id.session());
    if (state == null) {
      return;
    }
    state.highestNumber = Math.max(state.highestNumber, id.number());
    state.revoked.remove(id.number());
    String name = state.claimedNames.remove(id.number());
    if (name != null) {
      var queue = requireNonNull(queues.get(name));
      queue.remove(id);
      if (queue.isEmpty()) {
        queues.remove(name);
      }
      claimCount--;
      changed.add(name);
    }
  }

  private void revoke(String name, long token, List<String> changed) {
    Claim holder = holder(name).orElse(null);
    if (holder == null || token == 0 || holder.token() != token) {
      return;
    }
    SessionState state = stateOf(holder);
    if (state.session.detached()) {
      release(holder.id(), changed);
      if (state.claimedNames.isEmpty()) {
        endSession(holder.id().session(), changed); // Its client has gone and will not close it.
      }
    } else {
      state.revoked.add(holder.id().number());
    }
  }

  private void endSession(SessionId id, List<String> changed) {
    SessionState state = sessions.get(id);
    if (state != null) {
      for (long number : List.copyOf(state.claimedNames.keySet())) {
        release(new ClaimId(id, number), changed);
      }
      ranges.endSession(id);
      sessions.remove(id);
      clientOf(id).ifPresent(client -> sessionsByClient.remove(client, id));
      clients.remove(id);
      identities.removeSession(id);
    }
  }

  private void setClient(SessionId id, ClientKey client) {
    if (sessions.containsKey(id) && clients.putIfAbsent(id, client) == null) {
      sessionsByClient.put(client, id);
    }
  }

  private void setElapsed(SessionId id, long nanos) {
    SessionState state = sessions.get(id);
    if (state != null) {
      Session old = state.session;
      state.session = new Session(id, old.owner(), old.ttlNanos(), old.detached(), nanos);
    }
  }

  private SessionState stateOf(Claim claim) {
    SessionState state = sessions.get(claim.id().session());
    checkState(state != null, "claim of an ended session: %s", claim);
    return state;
  }

  void capture(StateSnapshot snapshot) {
    snapshot.add(this::writeSessions);
    snapshot.addList(
        queues.values().stream().flatMap(queue -> queue.values().stream()).toList(),
        LockTable::writeClaim);
    ranges.capture(snapshot);
  }

  private void writeSessions(StateSink sink) {
    sink.number(firstToken);
    sink.number(grantCount);
    sink.number(sessions.size());
    for (SessionState state : sessions.values()) {
      sink.number(state.session.id().value());
      sink.text(state.session.owner());
      sink.number(state.session.ttlNanos());
      sink.flag(state.session.detached());
      sink.number(state.session.elapsedNanos());
      sink.number(state.highestNumber);
      sink.numbers(state.revoked);
    }
  }

  private static void writeClaim(StateSink sink, Claim claim) {
    sink.number(claim.id().session().value());
    sink.number(claim.id().number());
    sink.text(claim.name());
    sink.text(claim.value());
    sink.number(claim.token());
    sink.number(claim.acquiredMillis());
  }

  void read(StateSource source) {
    firstToken = source.number();
    grantCount = source.number();
    for (long left = source.number(); left > 0; left--) {
      SessionId id = new SessionId(source.number());
      SessionState state =
          new SessionState(
              new Session(id, source.text(), source.number(), source.flag(), source.number()));
      state.highestNumber = source.number();
      source.numbers(state.revoked::add);
      sessions.put(id, state);
    }
    for (long left = source.number(); left > 0; left--) {
      ClaimId id = new ClaimId(new SessionId(source.number()), source.number());
      add(new Claim(id, source.text(), source.text(), source.number(), source.number()));
    }
    if (source.format() >= 6) {
      ranges.read(source);
    }
  }

  void writeClients(StateSink sink) {
    sink.number(clients.size());
    clients.forEach((session, client) -> {
      sink.number(session.value());
      sink.number(client.value());
    });
  }

  void readClients(StateSource source) {
    source.repeat(() -> setClient(new SessionId(source.number()), new ClientKey(source.number())));
  }

  void invariant() {
    int queued = 0;
    for (var queue : queues.values()) {
      for (Claim claim : queue.values()) {
        boolean first = claim.id().equals(queue.firstEntry().getKey());
        checkState(first == (claim.token() != 0), "only the first claim has a token: %s", claim);
        checkState(
            claim.name().equals(stateOf(claim).claimedNames.get(claim.id().number())),
            "claim missing from its session: %s",
            claim);
        queued++;
      }
    }
    int claimed = sessions.values().stream().mapToInt(state -> state.claimedNames.size()).sum();
    checkState(queued == claimCount && claimed == claimCount, "lock claims are miscounted");
    ranges.invariant(sessions.keySet());
    checkState(sessions.keySet().containsAll(clients.keySet()), "client of an ended session");
  }
}
