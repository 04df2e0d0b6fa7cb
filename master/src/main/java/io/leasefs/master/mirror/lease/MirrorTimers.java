package io.leasefs.master.mirror.lease;

import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.RandomSource;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.state.mirror.SiteLease;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Times the site leases on this master's own clock. Followers do so too, and it outlasts terms, so
 * a change of leader neither ends a lease nor restarts the wait for one. Thread-safe.
 */
public final class MirrorTimers {
  /** How long the writers of a former source are expected to repeat their requests. */
  private static final long RETRIES_NANOS = 600_000_000_000L;

  private final Clock clock;
  private final RandomSource random;
  private final LeaseTerms terms;
  private volatile List<MirrorEntry> mirrors = List.of();

  /** Identifies this process, and so its clock. 0 until the first ticket. */
  private volatile long process;

  /** When this master applied or loaded each lease, by the lease's ordinal. */
  private Map<Long, Long> learnedNanos = Map.of();

  /** The ordinals of the leases that this master has seen to extend an earlier one. */
  private Set<Long> renewals = Set.of();

  /** When this master learned that each former source is a standby. */
  private volatile Map<MirrorEntry.Pairing, Long> demotedNanos = Map.of();

  public MirrorTimers(Clock clock, RandomSource random, LeaseTerms terms) {
    this.clock = clock;
    this.random = random;
    this.terms = terms;
  }

  /** Must be called whenever the logged mirrors change, before any reader sees that. */
  public synchronized void update(StateView view) {
    Map<Long, Long> learned = new HashMap<>();
    Map<MirrorEntry.Pairing, Long> demoted = new HashMap<>();
    Set<Long> renewed = new HashSet<>();
    for (MirrorEntry mirror : view.mirrors().all()) {
      if (isRenewal(mirror)) {
        renewed.add(mirror.lease().ordinal());
      }
      learned.put(mirror.lease().ordinal(), learnedAt(mirror.lease()));
      if (mirror.role().receives() && mirror.epoch() > 1) {
        demoted.put(mirror.pairing(), demotedNanos.getOrDefault(mirror.pairing(), clock.nanos()));
      }
    }
    demotedNanos = demoted;
    learnedNanos = learned;
    renewals = renewed;
    mirrors = view.mirrors().all();
  }

  /** The logged mirrors, without the cost of the state's lock. */
  public List<MirrorEntry> mirrors() {
    return mirrors;
  }

  public synchronized Ticket takeTicket() {
    if (process == 0) {
      process = random.nextLong() | 1;
    }
    return new Ticket(process, clock.holderNanos());
  }

  /** The time until a source's lease ends, which may be negative. Empty without a ticket. */
  Optional<Long> heldNanos(SiteLease lease) {
    return lease.holderEnd(process, terms).map(end -> end - clock.holderNanos());
  }

  /** The time until a standby can be sure that the source's lease has ended. */
  synchronized long promisedNanos(SiteLease lease) {
    return Math.max(0, learnedAt(lease) + lease.grantorValidityNanos(terms) - clock.nanos());
  }

  /** How long a chunk lease can still last that predates the start or shortening of this lease. */
  synchronized long earlierLeasesNanos(SiteLease lease, long ttlNanos) {
    return renewals.contains(lease.ordinal())
        ? 0
        : Math.max(0, learnedAt(lease) + terms.grantorValidityNanos(ttlNanos) - clock.nanos());
  }

  boolean wasRecentlyDemoted(MirrorEntry mirror) {
    Long since = demotedNanos.get(mirror.pairing());
    return since != null && clock.nanos() - since < RETRIES_NANOS;
  }

  /** A checkpoint can skip entries, but the settings cannot change without the token. */
  private boolean isRenewal(MirrorEntry next) {
    SiteLease lease = next.lease();
    if (learnedNanos.containsKey(lease.ordinal())) {
      return renewals.contains(lease.ordinal());
    }
    return mirrors.stream()
        .filter(one -> one.admission().token() == next.admission().token())
        .filter(one -> one.epoch() == next.epoch() && one.lease().isInForce())
        .anyMatch(one -> one.lease().lengthNanos() <= lease.lengthNanos());
  }

  private long learnedAt(SiteLease lease) {
    return learnedNanos.getOrDefault(lease.ordinal(), clock.nanos());
  }
}
