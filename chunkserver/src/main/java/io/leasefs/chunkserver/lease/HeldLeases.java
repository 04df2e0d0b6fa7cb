package io.leasefs.chunkserver.lease;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.api.Heartbeat.HeldLease;
import io.leasefs.common.api.Heartbeat.LeaseName;
import io.leasefs.common.api.Heartbeat.Response;
import io.leasefs.common.api.Heartbeat.Status;
import io.leasefs.common.lease.LeaseDigest;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.LeaseGrant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;

/**
 * The chunk leases that this server holds in one session with the master (protocol, sections 1 and
 * 2). Decides which heartbeat responses to accept, when the leases expire, and which grants to
 * accept or refuse. Expiry is measured from when the heartbeat was <em>sent</em>.
 *
 * <p><b>Threads.</b> All methods run on the session's executor, except that any thread may use
 * {@link #endNanos}, {@link #permitEndNanos} and the returned {@link LeaseValidity} objects.
 */
public final class HeldLeases {
  /** The number of send times kept. A response to an older heartbeat is dropped. */
  private static final int MAX_SEND_TIMES = 64;

  private final String clusterId;
  private final LeaseTerms terms;
  private final ToLongFunction<ChunkHandle> promised;

  private volatile long end = Long.MIN_VALUE;
  private volatile long permitEnd = Long.MAX_VALUE;
  private long highestTerm;
  private long answeredTerm;
  private long answeredNumber = -1;
  private long answeredSequence;
  private long digest;

  /** The sequence number of the last heartbeat sent before the newest grant was accepted. */
  private long sentBeforeGrant;

  /**
   * Answers to heartbeats up to this sequence number renew no lease. Those heartbeats may omit a
   * lease that a previous leader granted, and the new leader does not know of that lease if it has
   * since been removed from the master's log.
   */
  private long incompleteThrough;

  private final TreeMap<Long, Long> sentAt = new TreeMap<>();
  private final TreeMap<ChunkHandle, Holding> held = new TreeMap<>();

  private final EndedLeases ended = new EndedLeases();

  /**
   * Releases and revocation acknowledgements that the master has not confirmed, each with the first
   * heartbeat that carried it, or 0 if none has.
   */
  private final LinkedHashMap<LeaseName, Long> released = new LinkedHashMap<>();

  private final LinkedHashMap<LeaseName, Long> revoked = new LinkedHashMap<>();

  /** One lease. Once it has ended, it never becomes valid again. */
  private final class Holding implements LeaseValidity {
    final LeaseGrant grant;
    private volatile boolean live = true;

    Holding(LeaseGrant grant) {
      this.grant = grant;
    }

    HeldLease name() {
      return new HeldLease(grant.handle(), grant.version(), grant.token());
    }

    @Override
    public boolean validAt(long now) {
      return live && now < end;
    }
  }

  /**
   * The result of processing a response.
   *
   * @param accepted false if the response was dropped, in which case the other fields are empty
   * @param sessionLost whether all leases are lost and the server must register again
   * @param granted new leases, to be passed to their replicas
   * @param over ended leases, to be passed to their replicas
   */
  public record Outcome(
      boolean accepted, boolean sessionLost, List<Granted> granted, List<LeaseName> over) {
    private static final Outcome DROPPED =
        new Outcome(/* accepted= */ false, /* sessionLost= */ false, List.of(), List.of());

    private static Outcome renewed(List<Granted> granted, List<LeaseName> over) {
      return new Outcome(/* accepted= */ true, /* sessionLost= */ false, granted, over);
    }

    private static Outcome lost(List<LeaseName> over) {
      return new Outcome(/* accepted= */ true, /* sessionLost= */ true, List.of(), over);
    }
  }

  /** An accepted lease. */
  public record Granted(LeaseGrant grant, LeaseValidity validity) {}

  /**
   * The lease information in one heartbeat.
   *
   * @param digest the digest of all held leases
   * @param released releases that the master has not confirmed
   * @param revocationsAcknowledged revocation acknowledgements that the master has not confirmed
   */
  public record Told(
      long digest, List<LeaseName> released, List<LeaseName> revocationsAcknowledged) {}

  /**
   * Creates the empty lease set of a new session.
   *
   * @param highestTerm the highest master term that this server has stored
   * @param promised returns the promised version of a chunk's local replica, or 0 if there is none
   */
  public HeldLeases(
      String clusterId, LeaseTerms terms, long highestTerm, ToLongFunction<ChunkHandle> promised) {

    this.clusterId = clusterId;

    this.terms = terms;
    this.highestTerm = highestTerm;
    this.promised = promised;
  }

  // ---- heartbeats --------------------------------------------------------------------------

  /** Records the send time of a heartbeat and returns the lease information to include. */
  public Told sending(long sequence, long now) {
    if (!sentAt.isEmpty() && sequence <= sentAt.lastKey()) {
      throw new IllegalArgumentException("sequence " + sequence + " after " + sentAt.lastKey());
    }
    sentAt.put(sequence, now);
    if (sentAt.size() > MAX_SEND_TIMES) {
      sentAt.pollFirstEntry();
    }
    markSent(released, sequence);
    markSent(revoked, sequence);
    return new Told(digest, List.copyOf(released.keySet()), List.copyOf(revoked.keySet()));
  }

  private static void markSent(Map<LeaseName, Long> names, long sequence) {
    names.replaceAll((name, first) -> first == 0 ? sequence : first);
  }

  /**
   * Processes a response. If its term is above {@link #highestTerm}, the caller must first have
   * stored that term durably.
   */
  public Outcome receive(Response response) {
    if (!isAcceptable(response)) {
      return Outcome.DROPPED;
    }
    if (response.term() > answeredTerm) {
      incompleteThrough = sentBeforeGrant;
    }
    highestTerm = response.term();
    answeredTerm = response.term();
    answeredNumber = response.number();
    answeredSequence = response.answersSequence();
    return switch (response.status()) {
      case OK, NEED_FULL_REPORT -> take(response);
      case UNKNOWN_SESSION, STALE_INCARNATION -> lose();
      case NOT_LEADER, WRONG_CLUSTER -> Outcome.DROPPED;
    };
  }

  /**
   * Whether the response is from the leader, answers a recent heartbeat, and is newer than the
   * last.
   */
  private boolean isAcceptable(Response response) {
    return response.clusterId().equals(clusterId)
        && response.status() != Status.NOT_LEADER
        && response.status() != Status.WRONG_CLUSTER
        && response.term() >= highestTerm
        && sentAt.containsKey(response.answersSequence())
        && response.answersSequence() >= answeredSequence
        && (response.term() > answeredTerm
            || (response.term() == answeredTerm && response.number() > answeredNumber));
  }

  private Outcome take(Response response) {
    Long sent = sentAt.get(response.answersSequence());
    checkState(sent != null, "heartbeat %s has no send time", response.answersSequence());
    ended.sawOrdinal(response.appliedOrdinal());
    response.grants().forEach(grant -> ended.sawOrdinal(grant.token()));
    removeConfirmed(released, response.answersSequence());
    removeConfirmed(revoked, response.answersSequence());
    List<LeaseName> over = new ArrayList<>();
    response.revocations().forEach(name -> revoke(name, over));
    if (response.ttlNanos() > 0 && response.answersSequence() > incompleteThrough) {
      end = Math.max(end, terms.holderEnd(sent, response.ttlNanos()));
    }
    permitEnd =
        response.permitNanos().map(nanos -> terms.holderEnd(sent, nanos)).orElse(Long.MAX_VALUE);
    List<Granted> granted = new ArrayList<>();
    response.grants().forEach(grant -> grant(grant, granted, over));
    return Outcome.renewed(List.copyOf(granted), List.copyOf(over));
  }

  /** Removes the releases or acknowledgements that the answered heartbeat carried. */
  private static void removeConfirmed(Map<LeaseName, Long> names, long answered) {
    names.values().removeIf(first -> first != 0 && first <= answered);
  }

  private void revoke(LeaseName name, List<LeaseName> over) {
    ended.add(name);
    Holding holding = held.get(name.chunk());
    if (holding != null && holding.grant.version() <= name.version()) {
      over.add(new LeaseName(name.chunk(), holding.grant.version()));
      drop(holding);
    }
    revoked.put(name, 0L);
  }

  private void grant(LeaseGrant grant, List<Granted> granted, List<LeaseName> over) {
    checkState(!sentAt.isEmpty(), "%s arrived before the first heartbeat", grant);
    ChunkHandle chunk = grant.handle();
    LeaseName name = new LeaseName(chunk, grant.version());
    Holding holding = held.get(chunk);
    if (holding != null && holding.grant.version() == grant.version()) {
      return; // a repeated grant
    }
    if (grant.version() <= ended.version(chunk)
        || grant.version() < promised.applyAsLong(chunk)
        || (holding == null && ended.mayHaveForgotten(grant))
        || (holding != null && grant.version() < holding.grant.version())) {
      released.put(name, 0L); // A refused grant is reported to the master as a release.
      return;
    }
    if (holding != null) {
      over.add(new LeaseName(chunk, holding.grant.version()));
      drop(holding);
    }
    Holding taken = new Holding(grant);
    held.put(chunk, taken);
    digest += digestOf(grant);
    sentBeforeGrant = sentAt.lastKey();
    granted.add(new Granted(grant, taken));
  }

  /** Gives up all leases, because the session is over. */
  public Outcome lose() {
    List<LeaseName> over =
        held.values().stream()
            .map(h -> new LeaseName(h.grant.handle(), h.grant.version()))
            .toList();
    List.copyOf(held.values()).forEach(this::drop);
    end = Long.MIN_VALUE;
    released.clear();
    revoked.clear();
    return Outcome.lost(over);
  }

  private void drop(Holding holding) {
    checkState(holding.live, "%s has already ended", holding.grant);
    holding.live = false;
    held.remove(holding.grant.handle());
    digest -= digestOf(holding.grant);
  }

  private static long digestOf(LeaseGrant grant) {
    return LeaseDigest.of(grant.handle(), grant.version(), grant.token());
  }

  // ---- changes by the holder ---------------------------------------------------------------

  /** Releases a lease. It is invalid from now on and is never accepted again. */
  public void release(LeaseName name) {
    ended.add(name);
    Holding holding = held.get(name.chunk());
    if (holding != null && holding.grant.version() <= name.version()) {
      drop(holding);
    }
    released.putIfAbsent(name, 0L);
  }

  /** Starts a new session in the same process, which ends all leases of the old one. */
  public void newSession() {
    lose();

    sentAt.clear();
    sentBeforeGrant = 0;
    answeredSequence = 0;
    answeredTerm = 0;
    answeredNumber = -1;
  }

  /** Takes back the permit for all files, until a response brings a new one. */
  public void endPermit() {
    permitEnd = Long.MIN_VALUE;
  }

  // ---- queries -----------------------------------------------------------------------------

  /** The highest term in which a master has answered. */
  public long highestTerm() {
    return highestTerm;
  }

  /** When all leases expire, or {@code Long.MIN_VALUE} if there is no session. */
  public long endNanos() {
    return end;
  }

  /**
   * Until when the site leases let this server acknowledge writes to all files, or {@code
   * Long.MAX_VALUE} if the cluster has none.
   */
  public long permitEndNanos() {
    return permitEnd;
  }

  /**
   * Whether a lease of the same version is held with a different token or configuration, which must
   * never happen.
   */
  public boolean contradicts(LeaseGrant grant) {
    Holding holding = held.get(grant.handle());
    return holding != null
        && holding.grant.version() == grant.version()
        && (holding.grant.token() != grant.token()
            || !holding.grant.configuration().equals(grant.configuration()));
  }

  /** All held leases, ordered by chunk. */
  public List<HeldLease> heldInFull() {
    return held.values().stream().map(Holding::name).toList();
  }

  /** The number of held leases, valid or not. */
  public int size() {
    return held.size();
  }

  /** The leases that are valid at this time, ordered by chunk. */
  public List<HeldLease> allValid(long now) {
    List<HeldLease> leases = new ArrayList<>(held.size());
    for (Holding holding : held.values()) {
      if (holding.validAt(now)) {
        leases.add(holding.name());
      }
    }
    return leases;
  }

  /** Whether a release or a revocation acknowledgement has not been sent yet. */
  public boolean hasUpdates() {
    return released.containsValue(0L) || revoked.containsValue(0L);
  }

  /** Checks the invariants that must hold after each call, and throws if one is violated. */
  public void invariant() {
    long sum = 0;
    for (Holding holding : held.values()) {
      sum += digestOf(holding.grant);
      ChunkHandle chunk = holding.grant.handle();
      if (!holding.live || holding.grant.version() <= ended.version(chunk)) {
        throw new IllegalStateException("an ended lease is still held: " + holding.grant);
      }
    }
    checkState(sum == digest, "digest %s is not %s", digest, sum);
  }
}
