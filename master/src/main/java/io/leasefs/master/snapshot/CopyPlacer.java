package io.leasefs.master.snapshot;

import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.log.Operation.Placement;
import io.leasefs.master.placement.Candidate;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Chooses the servers that make a copy on write. Control loop only. */
final class CopyPlacer {
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final ReplicaPlacer placer;

  CopyPlacer(ServerView servers, ReplicaMap replicas, ReplicaPlacer placer) {
    this.servers = servers;
    this.replicas = replicas;
    this.placer = placer;
  }

  /**
   * Chooses the members that can copy their replica on its own disk, and other servers if those are
   * too few. Throws if there are still too few.
   *
   * @param avoided used only if the copy cannot be made without them
   */
  List<Placement> places(ChunkEntry source, int replication, Set<ServerId> avoided) {
    if (source.isHole()) {
      boolean mayAvoid = placer.canAvoid(avoided, replication);
      return placer.places(
          replication, source.spec().capacityBytes(), mayAvoid ? avoided : Set.of());
    }
    if (sources(source).isEmpty() && servers.reconstruction(source.handle()).isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.TOO_FEW_SERVERS,
          "chunk " + source.handle() + " is shared, and no replica to copy can be reached",
          "see 'leasefs fsck'");
    }
    int least = ControlSettings.minReplicas(replication);
    List<Placement> places = choose(source, least, replication, avoided);
    if (places.size() < least && !avoided.isEmpty()) {
      places = choose(source, least, replication, Set.of());
    }
    if (places.size() < least) {
      throw placer.waitOr(
          tooFew(source, least, places), least, places.size(), source.spec().capacityBytes());
    }
    return places;
  }

  /** The members whose replica can be read. One that has not reported yet counts. */
  List<Member> sources(ChunkEntry source) {
    return source.active().members().stream()
        .filter(member -> servers.status(member.server()).mayServeAsSource())
        .filter(member ->
            replicas
                .find(source.handle(), member.server())
                .map(report -> isIntact(report, member.replica()))
                .orElse(true))
        .toList();
  }

  /** Whether one of these members is known to be readable. */
  boolean hasReportedSource(ChunkEntry source, List<Member> members) {
    return sources(source).stream()
        .filter(members::contains)
        .anyMatch(member -> replicas.find(source.handle(), member.server()).isPresent());
  }

  static boolean isIntact(ReplicaReport report, ReplicaId replica) {
    return report.replica().equals(replica) && report.state() != ReplicaState.DAMAGED;
  }

  private List<Placement> choose(ChunkEntry source, int least, int goal, Set<ServerId> avoided) {
    List<Placement> places = new ArrayList<>();
    Set<ServerId> taken = new HashSet<>(avoided);
    // Members that are draining or in maintenance copy too. A local copy is much faster, and the
    // writer waits for it. A drain moves the copy later.
    for (Member original : sources(source)) {
      Member member = onDiskForCopy(source, original);
      ServerId server = member.server();
      if (hasRoom(member, source.loggedLength().orElse(0)) && taken.add(server)) {
        places.add(
            new Placement(
                server,
                member.disk(),
                servers.incarnation(server).orElseThrow(),
                servers.session(server).orElseThrow()));
      }
    }
    int wanted = places.size() >= least ? places.size() : goal;
    while (places.size() < wanted) {
      Optional<Candidate> other = placer.choose(source, placer.candidatesForCopy(source, taken));
      if (other.isEmpty()) {
        break;
      }
      taken.add(other.get().server());
      places.add(placer.place(other.get()));
    }
    return places;
  }

  /** A copy goes to the disk of its original, unless that is being drained or is gone. */
  private Member onDiskForCopy(ChunkEntry source, Member member) {
    DiskId disk = replicas.diskOf(source.handle(), member);
    Server server = servers.find(member.server());
    DiskReport other =
        server == null
                || server.disks().stream()
                    .anyMatch(one -> one.disk().equals(disk) && !one.details().draining())
            ? null
            : server.nextDisk();
    return new Member(member.server(), other == null ? disk : other.disk(), member.replica());
  }

  private boolean hasRoom(Member member, long bytes) {
    Server server = servers.find(member.server());
    return server == null
        || server.disks().stream()
            .noneMatch(disk -> disk.disk().equals(member.disk()) && lacksRoom(server, disk, bytes));
  }

  private boolean lacksRoom(Server server, DiskReport disk, long bytes) {
    long reserved = SpaceReserve.WRITES.bytes(disk.totalBytes(), placer.load(server.id(), 0));
    return disk.full() || disk.freeBytes() < Math.max(bytes, reserved);
  }

  private LeaseFsException tooFew(ChunkEntry source, int least, List<Placement> places) {
    long capacity = source.spec().capacityBytes();
    long full =
        servers.all().stream()
            .filter(server -> servers.status(server).isResponsive())
            .filter(server -> !server.disks().isEmpty())
            .filter(server -> places.stream().noneMatch(one -> one.server().equals(server.id())))
            .filter(server ->
                server.disks().stream().allMatch(disk -> lacksRoom(server, disk, capacity)))
            .limit(least)
            .count();
    String problem =
        "chunk "
            + source.handle()
            + " is shared, and its copy needs "
            + least
            + (least == 1 ? " chunkserver" : " chunkservers");
    return places.size() + full >= least
        ? new LeaseFsException(
            ErrorCode.NO_SPACE,
            problem + " with room; found " + places.size(),
            "free some space, or add disks; see 'leasefs status'")
        : new LeaseFsException(
            ErrorCode.TOO_FEW_SERVERS,
            problem + "; found " + places.size(),
            "start more chunkservers");
  }
}
