package io.leasefs.master.mirror.lease;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.Touch;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.lease.LeaseTerms;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.log.Operation;
import io.leasefs.master.log.OperationLog.Committed;
import io.leasefs.master.state.ChangeRules;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.state.mirror.MirrorGuard;
import io.leasefs.master.state.mirror.SiteLease;
import io.leasefs.master.state.session.SessionEntry;
import io.leasefs.master.term.ProposalGate;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * Says what the site leases allow this leader to do now. Each answer comes from the clock, so it is
 * right after a pause, before the expiry has been logged. Control loop only.
 *
 * <p>A new leader without a valid ticket accepts no changes while it waits for one. A holder of an
 * earlier leader's delegation then cannot send its delayed changes and close its session, and all
 * clients of the cluster wait for that holder. So the leader may stop waiting when delayed changes
 * arrive, which has the expiry logged. If its ticket has run out, it stops at once, because usually
 * only a new round can renew the lease, and that round would wait for the holder too. If it has no
 * ticket, it stops once it has led for a TTL and 2 s, so that invariant I19 holds with a short TTL.
 *
 * <p>A sync names only a chunk, so its permit depends on the file that owns the chunk. If a file in
 * a mirrored directory owns a chunk that it shares with a clone outside, a sync of the clone can
 * therefore be refused too.
 */
public final class SiteLeases implements ProposalGate {
  /** How long writers wait for the mirror to bring a new leader a ticket. */
  private static final long TICKET_WAIT_NANOS = 10_000_000_000L;

  /** How much longer than a TTL delayed changes wait for a ticket. I19 allows 5 s in all. */
  private static final long HOLDER_GRACE_NANOS = 2_000_000_000L;

  /** The state of the lease of a source that is writable according to the log. */
  public enum Phase {
    /** It lasts long enough for chunk leases and delegations to be renewed, or there is none. */
    VALID,
    /** Only the holders of delegations may still send what they have delayed. */
    ENDING,
    /** This leader is new, and has no ticket that is still valid. Changes wait for one. */
    UNKNOWN,
    ENDED
  }

  private final Clock clock;
  private final Term term;
  private final StateReads metadata;
  private final MirrorTimers timers;

  /** The ordinals of the leases for which this new leader has stopped waiting early. */
  private final Set<Long> givenUp = new HashSet<>();

  /** The longest time for which this leader renews a chunk lease or a delegation. */
  private long renewalNanos;

  public SiteLeases(TermContext context, LeaseTerms terms, MirrorTimers timers) {
    this.clock = context.clock();
    this.term = context.term();
    this.metadata = context.metadata();
    this.timers = timers;
    this.renewalNanos = terms.ttlNanos();
  }

  /** A chunkserver's session keeps the TTL with which an earlier leader has opened it. */
  public void adopt(SessionEntry session) {
    if (session.server().isPresent()) {
      renewalNanos = Math.max(renewalNanos, session.ttlNanos());
    }
  }

  public List<MirrorEntry> mirrors() {
    return timers.mirrors();
  }

  public Phase phase(MirrorEntry mirror) {
    if (!mirror.isWritable() || !mirror.lease().isInForce()) {
      return Phase.VALID;
    }
    long left = timers.heldNanos(mirror.lease()).orElse(0L);
    if (left > 0) {
      return left > renewalNanos ? Phase.VALID : Phase.ENDING;
    }
    boolean isNew = clock.nanos() - term.startNanos() < TICKET_WAIT_NANOS;
    return isNew && !givenUp.contains(mirror.lease().ordinal()) ? Phase.UNKNOWN : Phase.ENDED;
  }

  /**
   * Whether the other side may have been promoted without this side's last writes. That remains so
   * for a while after the source has become the standby, because their writers may still retry.
   */
  public boolean hasEnded(MirrorEntry mirror) {
    return permitOf(mirror).filter(nanos -> nanos == 0).isPresent();
  }

  /** How long a chunkserver may acknowledge writes to all files; empty if there is no limit. */
  public Optional<Long> permitNanos() {
    return mirrors().stream().flatMap(one -> permitOf(one).stream()).min(Long::compare);
  }

  /** How long a chunkserver may send such a success; 0 if it must not. */
  public long permitNanos(Acknowledgement acknowledgement) {
    return mirrors().stream()
        .filter(one -> metadata.read(view -> governs(view, one, acknowledgement)))
        .flatMap(one -> permitOf(one).stream())
        .reduce(renewalNanos, Math::min);
  }

  /** A permit is as short as a chunk lease, so that a site lease can be started or shortened. */
  private Optional<Long> permitOf(MirrorEntry mirror) {
    if (mirror.role().receives()) {
      return Optional.of(0L).filter(_ -> mirror.wantsLease() && timers.wasRecentlyDemoted(mirror));
    }
    if (!mirror.lease().isInForce()) {
      return Optional.of(renewalNanos).filter(_ -> mirror.wantsLease());
    }
    long held = timers.heldNanos(mirror.lease()).orElse(0L);
    return Optional.of(Math.clamp(held, 0, renewalNanos));
  }

  private static boolean governs(StateView view, MirrorEntry mirror, Acknowledgement success) {
    // Only the mirror has openings in a drained standby. Its syncs look like anyone else's.
    boolean drained = mirror.role().receives() && !mirror.isDraining();
    Acknowledgement.Writer writer = success.writer().orElse(null);
    if (writer == null) {
      return !drained
          && view.chunkOrSpare(success.chunk())
              .filter(chunk -> view.mirrors().contains(mirror, chunk.spec().file()))
              .isPresent();
    }
    return mayHaveContained(view, mirror, writer.file()) && !(drained && hasOpening(view, writer));
  }

  private static boolean hasOpening(StateView view, Acknowledgement.Writer writer) {
    return view.file(writer.file()).stream()
        .flatMap(file -> file.openings().stream())
        .anyMatch(opening -> opening.session().equals(writer.session()));
  }

  /** In a former source, the mirror deletes the files that the promoted site lacks. */
  private static boolean mayHaveContained(StateView view, MirrorEntry mirror, FileId file) {
    return view.mirrors().contains(mirror, file)
        || (mirror.role().receives()
            && view.file(file).filter(one -> one.place() == FileEntry.Place.VISIBLE).isEmpty());
  }

  /** Whether an applied change may have been in the directory, even if it was undone since. */
  public boolean mayHaveChanged(MirrorEntry mirror, Touch touch) {
    return metadata.read(view ->
        switch (touch) {
          case Touch.Limits _ -> false;
          case Touch.OfFile it -> mayHaveContained(view, mirror, it.file());
          case Touch.OfPath it ->
              it.path().isWithin(mirror.directory()) || view.mirrors().wasChanged(mirror, it);
        });
  }

  public boolean isWritable(MirrorEntry mirror) {
    return mirror.isWritable() && phase(mirror) == Phase.VALID;
  }

  /** The directories in which nobody may write, not even the mirror. */
  public List<MirrorEntry> stopped() {
    List<MirrorEntry> all = mirrors();
    return all.isEmpty()
        ? all
        : all.stream().filter(one -> one.isStopped() || phase(one) != Phase.VALID).toList();
  }

  public boolean stops(FileId file) {
    return stopped().stream()
        .anyMatch(mirror -> metadata.read(view -> view.mirrors().contains(mirror, file)));
  }

  /** The time until a source turns read-only, or until a standby can be promoted. */
  public long remainingNanos(MirrorEntry mirror) {
    SiteLease lease = mirror.lease();
    if (mirror.role().receives()) {
      return timers.promisedNanos(lease);
    }
    return lease.expired() ? 0 : Math.max(0, timers.heldNanos(lease).orElse(0L) - renewalNanos);
  }

  /**
   * Whether all chunk leases, delegations and permits end within the lease that this applied step's
   * round will grant. Those from before a lease was started or shortened may not.
   */
  public boolean canKeep(MirrorEntry mirror, MirrorStep.Restrict step) {
    SiteLease lease = mirror.lease();
    SiteLease next = lease.granted(step.leaseNanos(), step.tickets(), 0, lease.ordinal());
    long earlier = timers.earlierLeasesNanos(lease, renewalNanos);
    return earlier == 0 || earlier <= timers.heldNanos(next).orElse(0L);
  }

  /** A holder knows nothing of mirrors, so it gets no directory in which one refuses a change. */
  public boolean mayDelegate(FilePath directory) {
    for (MirrorEntry mirror : mirrors()) {
      if (directory.isWithin(mirror.directory())) {
        return isWritable(mirror);
      }
      if (mirror.directory().isWithin(directory)) {
        return false;
      }
    }
    return true;
  }

  /** Has clients repeat their changes until the lease is renewed, or the log refuses them. */
  @Override
  public CompletableFuture<Committed> pass(
      Operation operation, Function<Operation, CompletableFuture<Committed>> append) {
    for (MirrorEntry mirror : mirrors()) {
      if (!allows(phase(mirror), operation) && changes(operation, mirror)) {
        // No round can take its snapshot until this holder has an answer, and the whole cluster
        // waits for an inherited holder.
        if (isDelegated(operation)
            && phase(mirror) == Phase.UNKNOWN
            && !expectsLateTicket(mirror)) {
          givenUp.add(mirror.lease().ordinal());
        }
        return CompletableFuture.failedFuture(
            LeaseFsException.at(
                mirror.directory().text(),
                ErrorCode.TIMED_OUT,
                "waits for its mirror to renew the site lease"));
      }
    }
    return append.apply(operation);
  }

  /** A ticket that has run out usually means that the lease has, and only a round renews that. */
  private boolean expectsLateTicket(MirrorEntry mirror) {
    return timers.heldNanos(mirror.lease()).isEmpty()
        && clock.nanos() - term.startNanos() < renewalNanos + HOLDER_GRACE_NANOS;
  }

  private static boolean allows(Phase phase, Operation operation) {
    return phase == Phase.VALID || (phase == Phase.ENDING && isDelegated(operation));
  }

  private static boolean isDelegated(Operation operation) {
    return operation instanceof Operation.WriteFiles write
        && write.batch().changes().stream().allMatch(Delegating.Changes.class::isInstance);
  }

  private boolean changes(Operation operation, MirrorEntry mirror) {
    List<Touch> touches =
        operation instanceof Operation.CopyTree copy
            ? MirrorGuard.touches(copy)
            : ChangeRules.touches(operation);
    return !touches.isEmpty()
        && metadata.read(
            view -> touches.stream().anyMatch(touch -> view.mirrors().isChanged(mirror, touch)));
  }
}
