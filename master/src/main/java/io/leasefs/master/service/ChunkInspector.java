package io.leasefs.master.service;

import io.leasefs.common.api.AdminApi.ChunkStatus;
import io.leasefs.common.api.AdminApi.KnownReplica;
import io.leasefs.common.api.AdminApi.LeaseStatus;
import io.leasefs.common.api.AdminApi.PendingChange;
import io.leasefs.common.api.AdminApi.Wait;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.gc.ReplicaFacts;
import io.leasefs.master.leader.LeaderState;
import io.leasefs.master.lease.LeaseTable;
import io.leasefs.master.lease.Reconfiguration;
import io.leasefs.master.lease.Reconfiguration.Waiting;
import io.leasefs.master.replication.RepairExplainer;
import io.leasefs.master.state.StateView;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkEntry.Pending;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.chunk.Stripe;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/** Describes one chunk to an operator: its replicas, its lease, and what it is waiting for. */
final class ChunkInspector {
  private ChunkInspector() {}

  static ChunkStatus status(
      LeaderState leader, StateView view, ChunkHandle chunk, Layouts layouts) {
    ChunkEntry entry = find(view, chunk);
    FileId file = view.references().keeper(entry);
    ChunkReference position =
        view.references().of(entry).stream()
            .filter(one -> one.file().equals(file))
            .findFirst()
            .orElse(Stripe.NO_FILE);
    return new ChunkStatus(
        entry.hasOwner()
            ? layouts.at(view, entry, position).withoutPlaceholder()
            : layouts.chunk(view, entry, 0),
        file,
        view.path(file).filter(_ -> entry.hasOwner()),
        entry.lastVersion(),
        leader.metadata.file(entry).map(FileEntry::replication).orElse(0),
        entry.pending().map(pending -> pending(leader, entry, pending)),
        lease(leader, chunk),
        replicas(leader.replicas, entry),
        view.stripes().of(chunk).map(Stripe::scheme));
  }

  static List<Wait> why(LeaderState leader, ChunkHandle chunk) {
    ChunkEntry entry = leader.metadata.read(view -> find(view, chunk));
    List<Wait> waits = new ArrayList<>();
    if (!entry.isSealed()) {
      whyNotWritten(leader, entry, waits);
    }
    leader
        .edits
        .explainCopy(chunk)
        .ifPresent(what -> waits.add(RepairExplainer.openEnded(chunk, what)));
    if (leader.replication.count(entry).readable()) {
      leader.repairExplainer.explain(entry).ifPresent(waits::add);
    } else if (entry.isSealed() || leader.reconfigurations().deadServerWait(chunk).isEmpty()) {
      waits.add(
          RepairExplainer.openEnded(
              chunk,
              whyNotRead(leader.servers, leader.replicas, entry)
                  + whyNotReconstructed(leader.metadata, leader.replicaFacts, entry)));
    }
    if (!waits.isEmpty() && leader.metadata.read(view -> isInTrash(view, entry))) {
      waits.add(
          RepairExplainer.openEnded(
              chunk, "the file is in the trash: restore it, or use 'leasefs trash empty'"));
    }
    return waits;
  }

  /** What to add to the description of a chunk that cannot be read. */
  static String whyNotReconstructed(
      StateReads metadata, ReplicaFacts replicaFacts, ChunkEntry entry) {
    return metadata
        .stripe(entry.handle())
        .map(stripe ->
            "; its "
                + stripe.scheme()
                + " stripe has lost too many members ("
                + serversOfMissingMembers(replicaFacts, entry)
                + ")")
        .orElse("");
  }

  private static String serversOfMissingMembers(ReplicaFacts replicaFacts, ChunkEntry entry) {
    return replicaFacts.missingFromStripe(entry.handle()).stream()
        .flatMap(chunk -> chunk.active().members().stream())
        .map(member -> member.server().name())
        .distinct()
        .sorted()
        .collect(Collectors.joining(", ", "on ", ""));
  }

  static boolean isInTrash(StateView view, ChunkEntry entry) {
    return view.file(view.references().keeper(entry))
        .filter(file -> file.place() == FileEntry.Place.TRASH)
        .isPresent();
  }

  static Optional<LeaseStatus> lease(LeaderState leader, ChunkHandle chunk) {
    return leader.metadata.read(view -> {
      ChunkEntry entry = view.chunk(chunk).orElse(null);
      if (entry == null || entry.lease().isEmpty()) {
        return Optional.empty();
      }
      ChunkEntry.Lease lease = entry.lease().get();
      return Optional.of(
          new LeaseStatus(
              chunk,
              view.path(entry.spec().file()),
              entry.index(),
              lease.version(),
              lease.token(),
              lease.server(),
              lease.session(),
              leaseLeftNanos(leader.clock, leader.leaseTable, chunk, lease),
              lease.revoked()));
    });
  }

  /** Time until another server may get the lease, if the holder stays silent. */
  private static long leaseLeftNanos(
      Clock clock, LeaseTable leaseTable, ChunkHandle chunk, ChunkEntry.Lease lease) {
    if (!leaseTable.knows(lease.session())) {
      return 0;
    }
    long end =
        leaseTable
            .gate(new LeaseTable.Lease(chunk, lease.version(), lease.token(), lease.session()))
            .orElse(leaseTable.endOf(lease.session()));
    return Math.max(0, end - clock.nanos());
  }

  static ChunkEntry find(StateView view, ChunkHandle chunk) {
    return view.chunk(chunk)
        .orElseThrow(() -> new LeaseFsException(ErrorCode.NOT_FOUND, chunk + ": no such chunk"));
  }

  private static PendingChange pending(LeaderState leader, ChunkEntry entry, Pending pending) {
    long since =
        leader
            .reconfigurations()
            .moving(entry.handle())
            .map(Reconfiguration::begunNanos)
            .orElse(leader.clock.nanos());
    return new PendingChange(
        pending.version(),
        pending.step().name(),
        pending.reason().name(),
        pending.seed().map(seed -> seed.server()),
        Math.max(0, leader.clock.nanos() - since));
  }

  private static List<KnownReplica> replicas(ReplicaMap replicas, ChunkEntry entry) {
    List<KnownReplica> known = new ArrayList<>();
    replicas
        .of(entry.handle())
        .forEach((server, report) ->
            known.add(
                new KnownReplica(
                    server,
                    report.replica(),
                    entry
                        .active()
                        .memberAt(server)
                        .map(Member::replica)
                        .equals(Optional.of(report.replica())),
                    report.state(),
                    report.accepted(),
                    report.lengthBytes())));
    return known;
  }

  private static String whyNotRead(ServerView servers, ReplicaMap replicas, ChunkEntry entry) {
    List<String> damaged = new ArrayList<>();
    List<String> silent = new ArrayList<>();
    List<String> without = new ArrayList<>();
    for (Member member : entry.active().members()) {
      ServerId server = member.server();
      Optional<ReplicaReport> report =
          replicas
              .find(entry.handle(), server)
              .filter(found ->
                  found.replica().equals(member.replica())
                      || found.replica().equals(ReplicaReport.UNKNOWN));
      boolean bad = report.filter(found -> found.state() == ReplicaState.DAMAGED).isPresent();
      (bad ? damaged : servers.status(server).isAlive() ? without : silent).add(server.name());
    }
    replicas
        .of(entry.handle())
        .forEach((server, report) -> {
          if (report.state() == ReplicaState.DAMAGED && entry.active().memberAt(server).isEmpty()) {
            damaged.add(server.name()); // a former member
          }
        });
    if (damaged.isEmpty() && without.isEmpty()) {
      return "reads are blocked: all servers with a replica are unreachable ("
          + String.join(", ", silent)
          + ")";
    }
    if (silent.isEmpty() && without.isEmpty()) {
      return "reads fail: every replica is damaged (" + String.join(", ", damaged) + ")";
    }
    List<String> all = new ArrayList<>();
    if (!damaged.isEmpty()) {
      all.add("damaged on " + String.join(", ", damaged));
    }
    if (!without.isEmpty()) {
      all.add("missing on " + String.join(", ", without));
    }
    if (!silent.isEmpty()) {
      all.add("unreachable on " + String.join(", ", silent));
    }
    return "reads are blocked: the replicas are " + String.join("; ", all);
  }

  private static void whyNotWritten(LeaderState leader, ChunkEntry entry, List<Wait> waits) {
    ChunkHandle chunk = entry.handle();
    long now = leader.clock.nanos();
    boolean standing =
        entry.lease().isPresent()
            && !entry.lease().get().revoked()
            && leader.servers.status(entry.lease().get().server()).isResponsive()
            && entry.pending().isEmpty();
    if (entry.lease().isPresent() && !standing) {
      ChunkEntry.Lease lease = entry.lease().get();
      long left = leaseLeftNanos(leader.clock, leader.leaseTable, chunk, lease);
      Server server = leader.servers.find(lease.server());
      String silence =
          server == null
              ? ""
              : ", which has been silent for "
                  + DurationText.approximate(Math.max(0, now - server.lastContactNanos()));
      waits.add(
          new Wait(
              chunk,
              "writes are blocked: the lease for version "
                  + lease.version()
                  + " is held by "
                  + lease.server()
                  + silence
                  + "; it must expire or be released before another server can be primary",
              Optional.of(lease.server()),
              left));
    }
    Optional<Waiting> on = leader.reconfigurations().waiting(chunk);
    if (entry.pending().isPresent()) {
      String step = entry.pending().get().step().name().toLowerCase(Locale.ROOT);
      waits.add(
          new Wait(
              chunk,
              "version "
                  + entry.pending().get().version()
                  + " is "
                  + step
                  + on.map(waiting -> ": waiting for " + waiting.what()).orElse(""),
              on.flatMap(Waiting::whom),
              on.filter(waiting -> waiting.untilNanos() != Long.MAX_VALUE)
                  .map(waiting -> Math.max(0, waiting.untilNanos() - now))
                  .orElse(-1L)));
    } else if (entry.lease().isEmpty()) {
      waits.add(
          new Wait(
              chunk,
              "no primary: the master grants a lease at the next read or write",
              Optional.empty(),
              0));
    }
  }
}
