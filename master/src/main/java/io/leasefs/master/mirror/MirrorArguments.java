package io.leasefs.master.mirror;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Utf8;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorApi.Progress;
import io.leasefs.common.api.MirrorApi.Role;
import io.leasefs.common.api.MirrorApi.Round;
import io.leasefs.common.api.MirrorApi.Settings;
import io.leasefs.common.api.MirrorApi.Ticket;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.mirror.MirrorEntry;
import java.util.List;
import java.util.Optional;

/** Checks the arguments of a mirror's steps before they are logged. */
public final class MirrorArguments {
  /** A source cannot use the last TTL of its lease, and needs time for a round before that. */
  private static final int MIN_LEASE_TTLS = 3;

  private final FilePath directory;
  private final long minLeaseNanos;

  public MirrorArguments(FilePath directory, LeaseTerms terms) {
    this.directory = directory;
    this.minLeaseNanos = MIN_LEASE_TTLS * terms.ttlNanos();
  }

  /**
   * Throws INVALID_ARGUMENT or INVALID_PATH.
   *
   * @param present the directory's record, if it has one
   */
  public void check(MirrorStep step, Optional<MirrorEntry> present) {
    switch (step) {
      case MirrorStep.Pair pair -> checkPair(pair);
      case MirrorStep.Admit(Settings settings) -> {
        // Raising lease.ttl must not prevent the promotion of an existing mirror.
        if (present.filter(one -> one.admission().settings().equals(settings)).isEmpty()) {
          checkSettings(settings);
        }
      }
      case MirrorStep.Save save -> checkProgress(save.progress());
      case MirrorStep.SetGaps gaps -> checkGaps(gaps.paths());
      case MirrorStep.Restrict restrict -> {
        // The standby's wait must cover the chunk leases that have already been renewed.
        if (restrict.leaseNanos() != 0) {
          checkTime(restrict.leaseNanos(), minLeaseNanos / MIN_LEASE_TTLS);
        }
        checkTickets(restrict.tickets());
      }
      case MirrorStep.Complete complete -> {
        checkRound(complete.round());
        checkProgress(complete.progress());
        checkTime(complete.leaseNanos(), 0);
      }
      case MirrorStep.Grant grant -> {
        checkRound(grant.round());
        checkProgress(grant.progress());
        checkTime(grant.leaseNanos(), 0);
        checkTime(grant.lateNanos(), 0);
        checkTickets(grant.tickets());
      }
      case MirrorStep.Demote demote -> {
        demote.round().ifPresent(this::checkRound);
        checkProgress(demote.progress());
      }
      case MirrorStep.TakeOver takeOver -> checkProgress(takeOver.progress());
      case MirrorStep.Promote promote -> {
        checkRound(promote.round());
        checkProgress(promote.progress());
      }
      case MirrorStep.Freeze _,
          MirrorStep.Thaw _,
          MirrorStep.BeginPromotion _,
          MirrorStep.End _ -> {}
    }
  }

  private void checkPair(MirrorStep.Pair pair) {
    require(directory.anchor().isEmpty(), "name a mirrored directory by its path");
    require(
        pair.role() == Role.SOURCE || pair.role() == Role.STANDBY,
        "a mirror begins with a source and a standby");
    checkText(pair.pair());
    checkText(pair.peer().clusterId());
    checkSettings(pair.settings());
  }

  private void checkSettings(Settings settings) {
    require(settings.intervalNanos() >= 0, "the interval of a mirror cannot be negative");
    long lag = settings.maxLagNanos();
    require(
        lag == 0 || (lag >= minLeaseNanos && lag <= MirrorApi.MAX_LEASE_NANOS),
        "the maximum lag must be between "
            + Math.ceilDiv(minLeaseNanos, 1_000_000_000L)
            + " s, which is three times lease.ttl, and 30 days");
  }

  private void checkRound(Round round) {
    var _ = SnapshotApi.path(directory, round.snapshot());
  }

  private void checkProgress(Progress progress) {
    checkText(progress.value());
    require(progress.pinned().size() <= MirrorApi.MAX_PINNED, "too many pinned snapshots");
    for (String name : progress.pinned()) {
      var _ = SnapshotApi.path(directory, name);
    }
  }

  private void checkGaps(List<String> paths) {
    require(
        paths.size() <= MirrorApi.MAX_GAPS
            && paths.stream().mapToLong(Utf8::encodedLength).sum() <= MirrorApi.MAX_GAP_BYTES,
        "a round has left out too many files; repair or delete them at the source");
  }

  private void checkTime(long nanos, long minNanos) {
    require(
        nanos >= minNanos && nanos <= MirrorApi.MAX_LEASE_NANOS,
        "not a valid time for a site lease: " + nanos + " ns");
  }

  private void checkTickets(List<Ticket> tickets) {
    require(tickets.size() <= MirrorApi.MAX_TICKETS, "too many tickets");
    require(tickets.stream().allMatch(one -> one.process() != 0), "a ticket names no master");
  }

  private void checkText(String text) {
    require(
        text.length() <= MirrorApi.MAX_TEXT,
        "a mirror's text is longer than " + MirrorApi.MAX_TEXT + " characters");
  }

  private void require(boolean holds, String otherwise) {
    if (!holds) {
      throw invalid(directory + ": " + otherwise);
    }
  }
}
