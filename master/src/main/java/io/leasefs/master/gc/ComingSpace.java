package io.leasefs.master.gc;

import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.gc.Shortage.Gap;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ToLongFunction;

/**
 * Knows how much space the deletions that have begun will still free on each disk. A deleted file
 * awaits its purge, then the deletion of its replicas, and then their disks' reports. Control loop
 * only.
 */
public final class ComingSpace {
  /** A file that awaits its purge for longer is stuck, for example on a chunk without a seal. */
  private static final long MAX_PURGE_NANOS = 15_000_000_000L;

  private final Clock clock;
  private final StateReads metadata;
  private final ServerView servers;
  private final ReplicaMap replicas;
  private final FreedSpace freed = new FreedSpace();

  /** When each tree that awaited its purge at the last measurement was first seen, by inode. */
  private Map<Long, Long> firstSeen = Map.of();

  public ComingSpace(TermContext context) {
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.servers = context.servers();
    this.replicas = context.replicas();
  }

  /** This leader has removed the chunk from the log, and will have its replicas deleted. */
  void purged(ChunkHandle chunk) {
    replicas
        .of(chunk)
        .forEach((id, replica) -> {
          ServerDisk where = new ServerDisk(id, replica.disk());
          Server server = servers.find(id);
          if (server != null) {
            freed.purged(
                where,
                freeBytes(server, where),
                chunk,
                replica.lengthBytes(),
                server.lastContactNanos());
          }
        });
  }

  /** Reads the latest reports. Called at least once a second. */
  void update() {
    for (ServerDisk where : freed.disks()) {
      Server server = servers.find(where.server());
      if (server == null) {
        freed.forget(where);
      } else {
        freed.reported(
            where,
            freeBytes(server, where),
            chunk -> replicas.find(chunk, where.server()).isPresent(),
            server.lastContactNanos());
      }
    }
  }

  /** Returns the bytes that each gap will get, as of now. */
  ToLongFunction<Gap> measure() {
    update();
    Map<ServerDisk, Long> reportedSoon = freed.bytes();
    long now = clock.nanos();
    Map<Long, Long> before = firstSeen;
    Map<Long, Long> seen = new HashMap<>();
    Optional<List<ChunkEntry>> unpurged =
        metadata.read(view ->
            view.evictions()
                .reclaimable()
                .byPurge(inode -> {
                  long since = before.getOrDefault(inode, now);
                  seen.put(inode, since);
                  return now - since < MAX_PURGE_NANOS;
                }));
    firstSeen = seen;
    if (unpurged.isEmpty()) {
      long atMost = metadata.read(view -> view.evictions().reclaimable().purgingBytes());
      return gap -> gap.shareOf(reportedSoon) + atMost;
    }
    Map<ServerDisk, Long> purgedSoon = bytesByDisk(unpurged.get());
    return gap -> gap.shareOf(reportedSoon) + gap.shareOf(purgedSoon);
  }

  /** The space that the replicas of these chunks take. An open chunk may be full. */
  Map<ServerDisk, Long> bytesByDisk(List<ChunkEntry> chunks) {
    Map<ServerDisk, Long> bytes = new LinkedHashMap<>();
    for (ChunkEntry chunk : chunks) {
      for (Member member : chunk.active().members()) {
        bytes.merge(
            new ServerDisk(member.server(), replicas.diskOf(chunk.handle(), member)),
            chunk.loggedLength().orElse(chunk.spec().capacityBytes()),
            Long::sum);
      }
    }
    return bytes;
  }

  private static long freeBytes(Server server, ServerDisk where) {
    return server.disks().stream()
        .filter(disk -> disk.disk().equals(where.disk()))
        .mapToLong(DiskReport::freeBytes)
        .sum();
  }
}
