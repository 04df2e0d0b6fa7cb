package io.leasefs.master.mirror;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.mirror.lease.SiteLeases;
import io.leasefs.master.reconfig.ChunkLeases;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.mirror.MirrorEntry;
import io.leasefs.master.term.Backlog;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Keeps heartbeat responses from granting or renewing chunk leases in directories in which nobody
 * may write, and has those chunks sealed. Control loop only.
 */
public final class ChunkLeaseFence {
  private final StateReads metadata;
  private final LeaseTable leaseTable;
  private final SiteLeases sites;
  private final Backlog<ChunkHandle> toRevoke;

  /** The sessions that hold no forbidden lease. They are granted none, so one check is enough. */
  private final Map<ServerId, SessionId> checked = new HashMap<>();

  /** The ordinals of the stops for which {@link #checked} holds. */
  private List<Long> checkedStops = List.of();

  public ChunkLeaseFence(
      TermContext context, LeaseTable leaseTable, SiteLeases sites, ChunkLeases chunkLeases) {
    this.metadata = context.metadata();
    this.leaseTable = leaseTable;
    this.sites = sites;
    this.toRevoke =
        new Backlog<>(context.clock(), context.tasks()::urgent, chunkLeases::revokeAndSeal);
  }

  /**
   * Whether the server may get a response. If not, it gets one as soon as its forbidden leases are
   * revoked in the log, so its other leases do not suffer.
   */
  public boolean mayAnswer(ServerId server, SessionId session) {
    List<MirrorEntry> stopped = sites.stopped();
    if (stopped.isEmpty()) {
      return true;
    }
    List<Long> stops = stopped.stream().map(MirrorEntry::stoppedAt).toList();
    // Until a stop is logged, a rename that is under way may bring in an open file.
    if (!stops.equals(checkedStops) || stops.contains(0L)) {
      checked.clear();
      checkedStops = stops;
    }
    List<LeaseTable.Lease> leases =
        session.equals(checked.get(server))
            ? leaseTable.unconfirmedLeasesOf(session)
            : leaseTable.leasesOf(session);
    List<ChunkHandle> forbidden =
        metadata.read(view ->
            leases.stream()
                .filter(lease -> isForbidden(view, lease, stopped))
                .map(LeaseTable.Lease::chunk)
                .toList());
    if (forbidden.isEmpty()) {
      checked.put(server, session);
    }
    toRevoke.addAll(forbidden);
    return forbidden.isEmpty();
  }

  /** The permit that a response carries; see {@link SiteLeases#permitNanos()}. */
  public Optional<Long> permitNanos() {
    return sites.permitNanos();
  }

  private static boolean isForbidden(
      StateView view, LeaseTable.Lease lease, List<MirrorEntry> stopped) {
    ChunkEntry chunk = view.chunkOrSpare(lease.chunk()).orElse(null);
    return chunk != null
        && stopped.stream()
            .anyMatch(mirror ->
                view.mirrors().contains(mirror, chunk.spec().file())
                    && !onlyTrims(chunk, lease, mirror));
  }

  /**
   * A truncated chunk needs a primary once more, or the mirror could take no snapshot. It accepts
   * no appends, and other writers do not learn of a version that began after the stop.
   */
  private static boolean onlyTrims(ChunkEntry chunk, LeaseTable.Lease lease, MirrorEntry mirror) {
    return chunk.hasFixedLength() && mirror.isStopped() && lease.token() > mirror.stoppedAt();
  }
}
