package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.DiskId;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.gc.Shortage.Gap;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.placer.ReplicaPlacer;
import io.leasefs.master.placer.RoomRequest;
import io.leasefs.master.placer.RoomRequest.Headroom;
import io.leasefs.master.placer.RoomRequest.NewReplicas;
import io.leasefs.master.placer.RoomRequest.Overwrite;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Measures the space that a request lacks according to the latest heartbeats. */
final class ShortageMeter {
  /** A server has no headroom with less than this fraction of its capacity free. */
  private static final int FREE_FRACTION = 20;

  /** Nor has it without room for this many chunks. */
  private static final int FREE_CHUNKS = 2;

  private final ControlSettings settings;
  private final ServerView servers;
  private final ReplicaPlacer placer;

  ShortageMeter(TermContext context, ReplicaPlacer placer) {
    this.settings = context.settings();
    this.servers = context.servers();
    this.placer = placer;
  }

  Shortage measure(RoomRequest request) {
    return switch (request) {
      case NewReplicas replicas -> measure(replicas);
      case Overwrite overwrite -> measure(overwrite);
      case Headroom _ -> measureHeadroom();
    };
  }

  private Shortage measure(NewReplicas request) {
    int missing = request.servers();
    List<Gap> gaps = new ArrayList<>();
    for (Server server : servers.all()) {
      if (request.excluded().contains(server.id())
          || !(servers.status(server).canStoreWrites() || placer.standsIn(server.id()))) {
        continue;
      }
      double load = placer.load(server.id(), 0);
      DiskReport next = server.nextDisk();
      if (next != null && request.need().lackingBytes(next, load) <= 0) {
        missing--;
        continue;
      }
      for (DiskReport disk : server.workingDisks()) {
        long lacking = request.need().lackingBytes(disk, load);
        if (lacking > 0) {
          gaps.add(new Gap(server.id(), Set.of(disk.disk()), lacking));
        }
      }
    }
    return new Shortage(missing, gaps, 0);
  }

  /** The writer may go on to fill the chunk's holes, and should not have to wait again for that. */
  private Shortage measure(Overwrite request) {
    List<Gap> gaps = new ArrayList<>();
    request
        .disks()
        .forEach((id, diskId) ->
            placer
                .fullDisk(id, diskId)
                .map(disk -> SpaceReserve.REPAIR.bytes(disk.totalBytes(), 0) - disk.freeBytes())
                .ifPresent(lacking -> gaps.add(new Gap(id, Set.of(diskId), lacking))));
    return new Shortage(gaps.size(), gaps, request.capacityBytes());
  }

  /**
   * A new chunk goes to the roomiest servers, so it is enough that these have headroom. Servers in
   * maintenance count, because new chunks go to them when the others are full.
   */
  private Shortage measureHeadroom() {
    List<Server> running = servers.where(ServerStatus::mayTakeReplica);
    if (running.stream().anyMatch(server -> server.disks().isEmpty())) {
      return Shortage.NONE; // A new leader does not know yet which servers are the roomiest.
    }
    List<Gap> gaps =
        running.stream().map(this::headroomGap).filter(gap -> gap.bytes() > 0).toList();
    int withRoom = running.size() - gaps.size();
    return new Shortage(Math.min(settings.replication(), running.size()) - withRoom, gaps, 0);
  }

  private Gap headroomGap(Server server) {
    double load = placer.load(server.id(), 0);
    long reserved =
        server.disks().stream()
            .mapToLong(disk -> SpaceReserve.WRITES.bytes(disk.totalBytes(), load))
            .sum();
    long wanted =
        Math.max(
            server.totalBytes() / FREE_FRACTION, reserved + FREE_CHUNKS * settings.chunkBytes());
    Set<DiskId> disks = server.disks().stream().map(DiskReport::disk).collect(Collectors.toSet());
    return new Gap(server.id(), disks, wanted - server.freeBytes());
  }
}
