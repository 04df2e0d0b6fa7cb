package io.leasefs.master.state.mirror;

import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.lease.LeaseTerms;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What one side has logged of the site lease, and the times that follow from it.
 *
 * @param lengthNanos 0 if there is no lease
 * @param ordinal that of the entry that last granted or shortened it
 * @param starts on a source, when the lease began for each master process, newest first
 * @param expired whether a leader of the source has logged that it has run out
 */
public record SiteLease(long lengthNanos, long ordinal, List<Start> starts, boolean expired) {
  static final SiteLease NONE = new SiteLease(0, 0, List.of(), /* expired= */ false);

  private static final long HOUR_NANOS = 3_600_000_000_000L;

  /** A ticket that was taken at most this long after its round began, by the mirror's clock. */
  public record Start(Ticket ticket, long lateNanos) {}

  public SiteLease {
    starts = List.copyOf(starts);
  }

  public boolean isInForce() {
    return lengthNanos > 0;
  }

  /** When the lease ends on the clock of a source's master; empty if that has no ticket. */
  public Optional<Long> holderEnd(long process, LeaseTerms terms) {
    return starts.stream()
        .filter(start -> start.ticket.process() == process)
        .findFirst()
        .map(start -> start.ticket.nanos() - withMargin(start.lateNanos, terms) + lengthNanos);
  }

  /** How long a standby's master waits, from when it has learned of the lease. */
  public long grantorValidityNanos(LeaseTerms terms) {
    return withMargin(lengthNanos, terms);
  }

  /** Adds the margin hour by hour, because its formula overflows for longer times. */
  private static long withMargin(long nanos, LeaseTerms terms) {
    return nanos == 0
        ? 0
        : nanos / HOUR_NANOS * terms.grantorValidityNanos(HOUR_NANOS)
            + terms.grantorValidityNanos(nanos % HOUR_NANOS);
  }

  /** The lease after a grant. A master without a new ticket keeps its old one. */
  public SiteLease granted(long newLengthNanos, List<Ticket> tickets, long lateNanos, long at) {
    if (newLengthNanos == 0) {
      return NONE;
    }
    Map<Long, Start> newest = new LinkedHashMap<>();
    tickets.forEach(ticket -> newest.putIfAbsent(ticket.process(), new Start(ticket, lateNanos)));
    starts.forEach(start -> newest.putIfAbsent(start.ticket.process(), start));
    return new SiteLease(
        newLengthNanos,
        at,
        newest.values().stream().limit(MirrorApi.MAX_TICKETS).toList(),
        /* expired= */ false);
  }

  SiteLease restricted(long maxNanos, List<Ticket> tickets, long at) {
    if (!isInForce()) {
      return granted(maxNanos, tickets, 0, at);
    }
    return maxNanos < lengthNanos ? new SiteLease(maxNanos, at, starts, expired) : this;
  }

  SiteLease asExpired() {
    return new SiteLease(lengthNanos, ordinal, starts, /* expired= */ true);
  }
}
