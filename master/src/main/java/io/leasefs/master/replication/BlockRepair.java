package io.leasefs.master.replication;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import io.leasefs.common.api.Heartbeat.RepairCommand;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Heartbeat.Target;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Outbox;
import io.leasefs.master.term.ServerView;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Tells members with corrupt blocks where to fetch or compute good ones. This works even if every
 * replica is damaged, as long as the damage is in different blocks.
 *
 * <p>A write does not wait for every repair. If two of three replicas are corrupt, it goes on as
 * soon as one of them is repaired. The other may then be left out of the next version, and be
 * replaced by a whole new copy.
 */
public final class BlockRepair {
  /** The replica is replaced if block repair makes no progress for this many lease TTLs. */
  private static final int PATIENCE_TTLS = 3;

  private static final long RESEND_NANOS = 1_000_000_000;

  private record Attempt(long sinceNanos, long nextSendNanos) {}

  private final Table<ChunkHandle, Member, Attempt> attempts = HashBasedTable.create();
  private final ControlSettings settings;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final Outbox outbox;

  public BlockRepair(
      ControlSettings settings, ServerView servers, ReplicaMap replicas, Outbox outbox) {
    this.settings = settings;
    this.servers = servers;
    this.replicas = replicas;
    this.outbox = outbox;
  }

  void check(ChunkEntry entry, long now) {
    ChunkHandle chunk = entry.handle();
    for (Member member : entry.active().members()) {
      if (!isRepairable(entry, member)) {
        attempts.remove(chunk, member);
        continue;
      }
      Attempt attempt =
          Objects.requireNonNullElse(attempts.get(chunk, member), new Attempt(now, now));
      if (servers.isCopying(chunk, member)) {
        attempt = new Attempt(now, attempt.nextSendNanos());
      }
      if (hasSource(entry, member) && now >= attempt.nextSendNanos()) {
        outbox.put(
            member.server(),
            Outbox.Slot.REPAIR,
            new RepairCommand(chunk, member, sources(entry, member), servers.reconstruction(chunk)),
            1);
        attempt = new Attempt(attempt.sinceNanos(), now + RESEND_NANOS);
      }
      attempts.put(chunk, member, attempt);
    }
  }

  /** Whether the member can be expected to be intact soon. */
  boolean isInProgress(ChunkEntry entry, Member member, long now) {
    Attempt attempt = attempts.get(entry.handle(), member);
    return attempt != null
        && now - attempt.sinceNanos() < PATIENCE_TTLS * settings.terms().ttlNanos()
        && hasSource(entry, member);
  }

  private boolean hasSource(ChunkEntry entry, Member member) {
    return !sources(entry, member).isEmpty() || servers.reconstruction(entry.handle()).isPresent();
  }

  void forget(ChunkHandle chunk) {
    attempts.rowMap().remove(chunk);
  }

  /** Whether the member reports only corrupt blocks, on a working disk. */
  boolean isRepairable(ChunkEntry entry, Member member) {
    Server server = servers.find(member.server());
    return server != null
        && server.diskUsable(replicas.diskOf(entry.handle(), member))
        && servers.status(member.server()).isResponsive()
        && isThere(entry, member)
        && replicas
            .find(entry.handle(), member.server())
            .filter(report -> report.state() == ReplicaState.DAMAGED && report.mendable())
            .filter(report -> !isOutdated(entry, report))
            .isPresent();
  }

  /** The checksums of a replica that missed writes match no other replica's blocks. */
  private static boolean isOutdated(ChunkEntry entry, ReplicaReport report) {
    return entry.pending().isEmpty()
        && entry.seal().isPresent()
        && !report.seal().equals(entry.seal())
        && (report.seal().isPresent() || report.accepted() < entry.active().version());
  }

  /**
   * All other reachable members, damaged or not, and then the former ones. The damaged member's
   * checksums decide whether a block of theirs is still the right one.
   */
  private List<Target> sources(ChunkEntry entry, Member damaged) {
    List<Target> sources = new ArrayList<>();
    for (Member member : entry.active().members()) {
      ServerId server = member.server();
      if (!member.equals(damaged)
          && servers.status(server).mayServeAsSource()
          && isThere(entry, member)) {
        sources.add(new Target(member, servers.address(server)));
      }
    }
    replicas
        .of(entry.handle())
        .forEach((server, report) -> {
          boolean former =
              entry.active().memberAt(server).filter(one -> isThere(entry, one)).isEmpty();
          if (former && report.lengthBytes() > 0 && servers.status(server).mayServeAsSource()) {
            Member replica = new Member(server, report.disk(), report.replica());
            sources.add(new Target(replica, servers.address(server)));
          }
        });
    return sources;
  }

  private boolean isThere(ChunkEntry entry, Member member) {
    return !entry.isReplaced(member) && replicas.reportOf(entry.handle(), member).isPresent();
  }
}
