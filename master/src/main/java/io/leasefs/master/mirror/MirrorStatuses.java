package io.leasefs.master.mirror;

import io.leasefs.common.api.MirrorApi.Report;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Status;
import io.leasefs.common.edge.Clock;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.term.Term;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Combines each logged mirror with its timers and its latest report. Control loop only. */
public final class MirrorStatuses {
  private static final String HIDDEN_ERROR = "an error that only administrators can see";

  private record Contact(Optional<Report> report, long nanos) {}

  private final Clock clock;
  private final Term term;
  private final SiteLeases sites;
  private final Map<MirrorEntry.Pairing, Contact> contacts = new HashMap<>();

  public MirrorStatuses(Clock clock, Term term, SiteLeases sites) {
    this.clock = clock;
    this.term = term;
    this.sites = sites;
  }

  public List<Status> statuses() {
    return sites.mirrors().stream().map(this::status).toList();
  }

  public Status status(MirrorEntry mirror) {
    return status(mirror, contact(mirror));
  }

  /** Leaves out the gaps and the report's text, which may name files that a user cannot list. */
  public Status statusForUsers(MirrorEntry mirror) {
    Contact contact = contact(mirror);
    Optional<Report> report =
        contact.report.map(
            last -> last.error().isEmpty() ? last : new Report(last.bytesLeft(), HIDDEN_ERROR));
    return status(mirror.withGaps(List.of()), new Contact(report, contact.nanos));
  }

  private Contact contact(MirrorEntry mirror) {
    return contacts.getOrDefault(
        mirror.pairing(), new Contact(Optional.empty(), term.startNanos()));
  }

  private Status status(MirrorEntry mirror, Contact contact) {
    long sinceMillis =
        mirror.lastRound().map(Round::takenMillis).orElse(mirror.pairing().wallMillis());
    return new Status(
        mirror.state(),
        sites.isWritable(mirror),
        mirror.isDraining(),
        sites.remainingNanos(mirror),
        mirror.lease().starts().stream().map(start -> start.ticket().process()).toList(),
        Math.max(0, clock.wallMillis() - sinceMillis),
        contact.report,
        clock.nanos() - contact.nanos);
  }

  /** Records that the admitted mirror has sent a report, or has just paired the directory. */
  public void heard(MirrorEntry mirror, Optional<Report> report) {
    contacts.keySet().retainAll(sites.mirrors().stream().map(MirrorEntry::pairing).toList());
    contacts.put(mirror.pairing(), new Contact(report, clock.nanos()));
  }
}
