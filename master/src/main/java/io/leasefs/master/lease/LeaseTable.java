package io.leasefs.master.lease;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Heartbeat.HeldLease;
import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.lease.LeaseDigest;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The leader's in-memory record of sessions, chunk leases and their expiry (protocol, section 1).
 *
 * <h2>Sessions</h2>
 *
 * A session is valid until {@code r_k + T_G}, where r_k is when this master received the newest
 * heartbeat that it accepted, and T_G is derived from the session's recorded TTL. The time counts
 * from receipt, whether or not the response is delivered. A new leader does not know what its
 * predecessor renewed, so it treats every session as valid for T_G from the moment it became
 * <i>ready</i> (E3). A session is ended by a log entry. While the outcome of that entry is unknown,
 * the session is <i>ending</i> and its heartbeats are rejected.
 *
 * <h2>Leases</h2>
 *
 * Leases come from the log ({@link #granted}, {@link #revoked}, {@link #gone}). This table adds
 * which of them have been sent and which the holder is known to have. A session is renewed only if
 * the holder's digest shows that it has no leases other than the logged ones, or if the response
 * revokes those others.
 *
 * <p>Times are nanoseconds on the master's clock. No I/O; control loop only.
 */
public final class LeaseTable {
  /** Bounds the log entry that ends sessions. */
  static final int MAX_EXPIRED_AT_ONCE = 256;

  /** Later grants are sent once the holder has confirmed earlier ones. */
  static final int MAX_GRANTS_PER_RESPONSE = 4_096;

  /** A chunk lease as logged. */
  public record Lease(ChunkHandle chunk, long version, long token, SessionId session) {
    LeaseName name() {
      return new LeaseName(chunk, version);
    }

    long digestTerm() {
      return LeaseDigest.of(chunk, version, token);
    }
  }

  /**
   * The lease part of a heartbeat response.
   *
   * @param ttlNanos 0 if the session is not renewed
   * @param needFull the holder's digest matches no expected state, so it must send its full list
   */
  public record Answer(
      long ttlNanos, List<Lease> grants, List<LeaseName> revocations, boolean needFull) {}

  private static final class Session {
    final long ttlNanos;
    long endNanos;
    long lastHeartbeatNanos;
    boolean ending;
    boolean reportedInFull;

    /** Logged leases that are neither revoked nor released. */
    final TreeMap<ChunkHandle, Lease> leases = new TreeMap<>();

    /** The digest of {@link #leases}. */
    long digest;

    /** The leases that the holder is not yet known to have, oldest first. */
    final LinkedHashMap<ChunkHandle, Grant> unconfirmed = new LinkedHashMap<>();

    /** Logged revocations that are neither acknowledged nor expired, oldest first. */
    final LinkedHashMap<LeaseName, Revocation> revocations = new LinkedHashMap<>();

    Session(long ttlNanos, long endNanos, long lastHeartbeatNanos) {
      this.ttlNanos = ttlNanos;
      this.endNanos = endNanos;
      this.lastHeartbeatNanos = lastHeartbeatNanos;
    }

    void remove(Lease lease) {
      leases.remove(lease.chunk());
      unconfirmed.remove(lease.chunk());
      digest -= lease.digestTerm();
    }

    Iterable<Grant> nextGrants() {
      return Iterables.limit(unconfirmed.values(), MAX_GRANTS_PER_RESPONSE);
    }
  }

  /**
   * A grant that the holder has not confirmed.
   *
   * @param replaced the digest term of the holder's previous lease on the chunk, which this grant
   *     replaces on arrival
   */
  private record Grant(Lease lease, long replaced) {}

  private static final class Revocation {
    final Lease lease;

    /** The session's expiry time when this revocation was first sent. */
    @Nullable Long endWhenSent;

    /** Whether this leader has sent it. */
    boolean sent;

    Revocation(Lease lease, @Nullable Long endWhenSent) {
      this.lease = lease;
      this.endWhenSent = endWhenSent;
    }
  }

  private final LeaseTerms terms;
  private final Map<SessionId, Session> sessions = new HashMap<>();

  /** The expiry times of the sessions that are not ending. */
  private final Deadlines<SessionId> ends = new Deadlines<>();

  /** Grants that this leader has sent at least once. */
  private final Set<LeaseName> sent = new HashSet<>();

  /** Leases that the holder has released but that are still in the log. */
  private final Set<LeaseName> givenBack = new HashSet<>();

  private final Set<SessionId> news = new TreeSet<>();

  public LeaseTable(LeaseTerms terms) {
    this.terms = terms;
  }

  /** Adds a session that a new leader found in the log. It is valid for T_G from ready (E3). */
  public void adopt(SessionId id, long recordedTtlNanos, long readyNanos) {
    sessions.put(
        id,
        new Session(
            recordedTtlNanos,
            readyNanos + terms.grantorValidityNanos(recordedTtlNanos),
            readyNanos));
    ends.set(id, endOf(id));
  }

  /** Adds a session that this leader logged for a request received at the given time. */
  public void open(SessionId id, long recordedTtlNanos, long receivedNanos) {
    if (!sessions.containsKey(id)) {
      adopt(id, recordedTtlNanos, receivedNanos);
    }
  }

  /** Removes a session that has ended in the log, with its leases and revocations. */
  public void ended(SessionId id) {
    Session session = sessions.remove(id);
    ends.remove(id);
    if (session != null) {
      for (Lease lease : session.leases.values()) {
        sent.remove(lease.name());
        givenBack.remove(lease.name());
      }
    }
  }

  public boolean knows(SessionId id) {
    return sessions.containsKey(id);
  }

  /** Extends a session for a heartbeat. Returns false if the session is unknown or ending. */
  public boolean heard(SessionId id, long receivedNanos) {
    Session session = sessions.get(id);
    if (session == null || session.ending) {
      return false;
    }
    session.lastHeartbeatNanos = Math.max(session.lastHeartbeatNanos, receivedNanos);
    session.endNanos =
        Math.max(session.endNanos, receivedNanos + terms.grantorValidityNanos(session.ttlNanos));
    ends.set(id, session.endNanos);
    return true;
  }

  /** Makes a session expire by this time. Only for one that holds no lease and is not renewed. */
  public void expireBy(SessionId id, long nanos) {
    Session session = known(id);
    if (!session.ending && nanos < session.endNanos) {
      session.endNanos = nanos;
      ends.set(id, nanos);
    }
  }

  /** When the newest accepted heartbeat was received, or else when this leader became ready. */
  public long lastContact(SessionId id) {
    return known(id).lastHeartbeatNanos;
  }

  /** The session's expiry time. No conflicting lease is granted before it. */
  public long endOf(SessionId id) {
    return known(id).endNanos;
  }

  public boolean isEnding(SessionId id) {
    return known(id).ending;
  }

  /**
   * Marks the expired sessions as ending and returns them, so that the caller can log their end. If
   * there are many, {@link #nextEnd} stays in the past until further calls have returned all.
   */
  public List<SessionId> expire(long now) {
    List<SessionId> expired = new ArrayList<>();
    while (ends.hasDue(now) && expired.size() < MAX_EXPIRED_AT_ONCE) {
      SessionId id = ends.removeFirst();
      known(id).ending = true;
      expired.add(id);
    }
    return expired;
  }

  /** The earliest expiry time of the sessions that are not ending, if there are any. */
  public Optional<Long> nextEnd() {
    return ends.isEmpty() ? Optional.empty() : Optional.of(ends.next());
  }

  /** Records a logged grant, replacing any older lease on the chunk. Idempotent. */
  public void granted(Lease lease) {
    if (givenBack.contains(lease.name())) {
      return;
    }
    Session session = sessions.get(lease.session());
    if (session == null) {
      return;
    }
    Lease before = session.leases.put(lease.chunk(), lease);
    if (!lease.equals(before)) {
      session.digest += lease.digestTerm();
      if (before != null) {
        session.digest -= before.digestTerm();
        sent.remove(before.name());
      }
      Grant pendingGrant = session.unconfirmed.remove(lease.chunk());
      long replaced =
          pendingGrant != null ? pendingGrant.replaced : before != null ? before.digestTerm() : 0;
      session.unconfirmed.put(lease.chunk(), new Grant(lease, replaced));
      news.add(lease.session());
    }
  }

  /**
   * Records a logged revocation. Idempotent. With {@code byPredecessor}, an earlier leader may
   * already have sent it, so it takes effect at the session's expiry time as adopted.
   */
  public void revoked(Lease lease, boolean byPredecessor) {
    Session session = sessions.get(lease.session());
    if (session == null || givenBack.contains(lease.name())) {
      return;
    }
    Lease current = session.leases.get(lease.chunk());
    if (current != null && current.version() <= lease.version()) {
      session.remove(current);
    }
    news.add(lease.session());
    session.revocations.computeIfAbsent(
        lease.name(),
        name -> new Revocation(lease, byPredecessor ? (Long) session.endNanos : null));
  }

  /**
   * Records that the log ended this lease by sealing its chunk. The holder is notified in the next
   * response; otherwise its digest would not match and its session would not be renewed.
   */
  public void sealed(Lease lease) {
    Session session = sessions.get(lease.session());
    boolean released = givenBack.contains(lease.name());
    gone(lease.session(), lease.name());
    if (session != null && !released) {
      Revocation revocation = new Revocation(lease, session.endNanos);
      revocation.sent = true; // does not trigger a response by itself
      session.revocations.put(lease.name(), revocation);
    }
  }

  /** Removes a lease, and its revocation, once they are no longer in the log. */
  public void gone(SessionId id, LeaseName name) {
    sent.remove(name);
    givenBack.remove(name);
    Session session = sessions.get(id);
    if (session == null) {
      return;
    }
    session.revocations.remove(name);
    Lease current = session.leases.get(name.chunk());
    if (current != null && current.version() == name.version()) {
      session.remove(current);
    }
  }

  /**
   * Records that the holder released the lease or acknowledged its revocation, and so will never
   * use it again. It is not sent again, even while it is still in the log.
   */
  public void givenBack(SessionId id, LeaseName name) {
    gone(id, name);
    givenBack.add(name);
  }

  /** Whether the holder has released the lease, although the log may still contain it. */
  public boolean isReleased(LeaseName name) {
    return givenBack.contains(name);
  }

  /**
   * The time from which a conflicting lease may be granted, which may be in the past. Empty if
   * there is no fixed time yet, because heartbeats still extend the lease along with its session.
   */
  public Optional<Long> gate(Lease lease) {
    Session session = sessions.get(lease.session());
    if (session == null || givenBack.contains(lease.name())) {
      return Optional.of(Long.MIN_VALUE);
    }
    Revocation revocation = session.revocations.get(lease.name());
    if (revocation != null && revocation.endWhenSent != null) {
      return Optional.of(Math.min(revocation.endWhenSent, session.endNanos));
    }
    return Optional.empty();
  }

  /**
   * Builds the response to a heartbeat whose barrier has committed. The returned grants and
   * revocations are treated as delivered from now on.
   *
   * @param digest the digest of the holder's leases when it sent the request
   * @param full the holder's leases, if the request lists them
   */
  public Answer answer(SessionId id, long digest, Optional<? extends Collection<HeldLease>> full) {
    Session session = known(id);
    List<LeaseName> revocations = new ArrayList<>();
    boolean digestMatches;
    if (full.isPresent()) {
      revocations.addAll(takeFullList(session, full.get()));
      digestMatches = true;
    } else {
      digestMatches = confirm(session, digest);
    }
    for (Revocation revocation : session.revocations.values()) {
      revocation.sent = true;
      if (revocation.endWhenSent == null) {
        revocation.endWhenSent = session.endNanos;
      }
      revocations.add(revocation.lease.name());
    }
    List<Lease> grants = new ArrayList<>();
    // An ending session gets no grants.
    if (!session.ending) {
      for (Grant grant : session.nextGrants()) {
        sent.add(grant.lease.name());
        grants.add(grant.lease);
      }
    }
    boolean renewed = digestMatches && !session.ending;
    return new Answer(renewed ? session.ttlNanos : 0, grants, revocations, !digestMatches);
  }

  /**
   * Finds the leases that are missing from the holder's full list and that this leader has never
   * sent (E3). They will never be sent, so a conflicting lease may be granted at once. Call it
   * before {@link #answer}; only the first call for a session has an effect. A chunk that the
   * holder lists at an earlier version is excluded: the holder still has that lease and must be
   * sent the newer one, whose expiry covers both.
   */
  public List<Lease> neverHeld(SessionId id, Collection<HeldLease> full) {
    Session session = known(id);
    if (session.reportedInFull) {
      return List.of();
    }
    session.reportedInFull = true;
    Set<ChunkHandle> held = new HashSet<>();
    full.forEach(lease -> held.add(lease.chunk()));
    List<Lease> never = new ArrayList<>();
    for (Lease lease : List.copyOf(session.leases.values())) {
      if (!held.contains(lease.chunk()) && !sent.contains(lease.name())) {
        never.add(lease);
        givenBack(id, lease.name());
      }
    }
    return Collections.unmodifiableList(never);
  }

  /** The session's unrevoked leases, ordered by chunk. */
  public List<Lease> leasesOf(SessionId id) {
    Session session = sessions.get(id);
    return session == null ? List.of() : List.copyOf(session.leases.values());
  }

  /** Those of them that the holder is not yet known to have. */
  public List<Lease> unconfirmedLeasesOf(SessionId id) {
    return known(id).unconfirmed.values().stream().map(Grant::lease).toList();
  }

  /** The sessions that gained a grant or revocation since the last call. */
  public List<SessionId> drainUpdates() {
    List<SessionId> drained = List.copyOf(news);
    news.clear();
    return drained;
  }

  /** Whether the session has a grant or revocation that has never been sent. */
  public boolean hasUnsent(SessionId id) {
    Session session = sessions.get(id);
    if (session == null || session.ending) {
      return false;
    }
    for (Grant grant : session.nextGrants()) {
      if (!sent.contains(grant.lease.name())) {
        return true;
      }
    }
    for (Revocation revocation : session.revocations.values()) {
      if (!revocation.sent) {
        return true;
      }
    }
    return false;
  }

  /** Whether the next response to this session would carry a grant or revocation. */
  public boolean hasUpdates(SessionId id) {
    Session session = sessions.get(id);
    return session != null && (!session.unconfirmed.isEmpty() || !session.revocations.isEmpty());
  }

  private static Set<LeaseName> names(Collection<HeldLease> full) {
    Set<LeaseName> names = new HashSet<>();
    for (HeldLease held : full) {
      names.add(new LeaseName(held.chunk(), held.version()));
    }
    return names;
  }

  /** Reconciles with the holder's full list, and returns the leases in it that the log lacks. */
  private List<LeaseName> takeFullList(Session session, Collection<HeldLease> full) {
    Set<LeaseName> held = names(full);
    for (Lease lease : session.leases.values()) {
      if (held.contains(lease.name())) {
        session.unconfirmed.remove(lease.chunk());
      } else {
        session.unconfirmed.putIfAbsent(lease.chunk(), new Grant(lease, 0));
      }
    }
    List<LeaseName> surplus = new ArrayList<>();
    for (HeldLease one : full) {
      LeaseName name = new LeaseName(one.chunk(), one.version());
      Lease logged = session.leases.get(one.chunk());
      // A pending grant of a higher version will replace it.
      boolean known = logged != null && logged.version() >= one.version();
      if (!known && !session.revocations.containsKey(name)) {
        surplus.add(name);
      }
    }
    return surplus;
  }

  /**
   * Matches the holder's digest against its possible states, and confirms the grants that it has
   * received. Responses arrive in order and each begins with the oldest outstanding, so the holder
   * has applied a prefix of the grants and a prefix of the revocations. It still has all the leases
   * that the remaining grants replace, or none of them if it has promised a higher version.
   */
  private static boolean confirm(Session session, long digest) {
    List<Grant> grants = List.copyOf(session.unconfirmed.values());
    long confirmed = session.digest;
    for (Grant grant : grants) {
      confirmed -= grant.lease.digestTerm();
    }
    List<Revocation> revocations = List.copyOf(session.revocations.values());
    Map<Long, Integer> prefixes = prefixesByDigest(grants);
    long held = confirmed;
    for (int unknown = 0; unknown <= revocations.size(); unknown++) {
      // Assume that the newest `unknown` revocations have not arrived.
      if (unknown > 0) {
        held += revocations.get(revocations.size() - unknown).lease.digestTerm();
      }
      Integer received = prefixes.get(digest - held);
      if (received != null) {
        for (Grant grant : grants.subList(0, received)) {
          session.unconfirmed.remove(grant.lease.chunk());
        }
        return true;
      }
    }
    return false;
  }

  /**
   * For each digest that a prefix of the grants can have, the length of the shortest such prefix.
   */
  private static Map<Long, Integer> prefixesByDigest(List<Grant> grants) {
    Map<Long, Integer> prefixes = new HashMap<>();
    long replaced = 0;
    for (Grant grant : grants) {
      replaced += grant.replaced;
    }
    long received = 0;
    for (int count = 0; count <= grants.size(); count++) {
      prefixes.putIfAbsent(received, count);
      prefixes.putIfAbsent(received + replaced, count);
      if (count < grants.size()) {
        received += grants.get(count).lease.digestTerm();
        replaced -= grants.get(count).replaced;
      }
    }
    return prefixes;
  }

  private Session known(SessionId id) {
    Session session = sessions.get(id);
    checkState(session != null, "unknown session: %s", id);
    return session;
  }
}
