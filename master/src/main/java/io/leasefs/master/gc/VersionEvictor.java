package io.leasefs.master.gc;

import io.leasefs.common.edge.Clock;
import io.leasefs.master.cluster.ServerRegistry.Server;
import io.leasefs.master.cluster.ServerStatus;
import io.leasefs.master.log.Operation.EvictVersions;
import io.leasefs.master.log.OperationResult.Applied;
import io.leasefs.master.log.OperationResult.Counted;
import io.leasefs.master.placement.SpaceReserve;
import io.leasefs.master.state.namespace.Evictions;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.Proposer;
import io.leasefs.master.term.ServerView;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.TermContext;
import io.leasefs.master.term.TermTasks;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Removes expendable versions from the trash when they exceed a quota, or when the cluster is low
 * on space. Control loop only.
 */
final class VersionEvictor {
  private static final Logger logger = LoggerFactory.getLogger(VersionEvictor.class);
  private static final int BATCH = 1_000;

  /** A server is low on space with less than this fraction of its capacity free. */
  private static final int FREE_FRACTION = 20;

  /** It is also low on space without room for this many chunks. */
  private static final int FREE_CHUNKS = 2;

  /** The time for purging a batch, deleting its replicas and reporting the free space. */
  private static final long SETTLE_NANOS = 5_000_000_000L;

  private final ControlSettings settings;
  private final Clock clock;
  private final StateReads metadata;
  private final Proposer log;
  private final TermTasks tasks;
  private final ServerView servers;
  private final Runnable purge;
  private boolean inFlight;

  /** What is left to evict of the shortage that was last measured. */
  private long shortageBytes;

  private long nextMeasureNanos;

  /** Runs {@code purge} after each eviction. */
  VersionEvictor(TermContext context, Proposer log, ServerView servers, Runnable purge) {
    this.settings = context.settings();
    this.clock = context.clock();
    this.metadata = context.metadata();
    this.log = log;
    this.tasks = context.tasks();
    this.servers = servers;
    this.purge = purge;
    this.nextMeasureNanos = clock.nanos();
  }

  /** Called once a second. */
  void tick() {
    if (!inFlight && clock.nanos() - nextMeasureNanos >= 0) {
      shortageBytes = shortageBytes();
    }
    evictBatch();
  }

  private void evictBatch() {
    if (inFlight) {
      return;
    }
    List<Long> overQuota = metadata.read(view -> view.evictions().overQuota(BATCH));
    if (!overQuota.isEmpty()) {
      evict(overQuota, "quota");
    } else if (shortageBytes > 0) {
      Evictions.Batch oldest = metadata.read(view -> view.evictions().oldest(shortageBytes, BATCH));
      shortageBytes -= oldest.bytes();
      if (!oldest.deletions().isEmpty()) {
        nextMeasureNanos = clock.nanos() + SETTLE_NANOS;
        evict(oldest.deletions(), "space");
      }
    }
  }

  private void evict(List<Long> deletions, String reason) {
    inFlight = true;
    log.propose(
        new EvictVersions(deletions, /* anyKind= */ false),
        (committed, _) -> {
          inFlight = false;
          if (committed != null
              && committed.result() instanceof Applied(Counted(long count))
              && count > 0) {
            logger.info("versions evicted from the trash count={} reason={}", count, reason);
            tasks.background(purge);
            tasks.background(this::evictBatch);
          }
        });
  }

  /**
   * A new chunk goes to the roomiest servers, so the cluster is low on space if the fullest of them
   * is. Returns what that server lacks. Servers in maintenance count, because new chunks go to them
   * when the others are full.
   */
  private long shortageBytes() {
    List<Long> shortages =
        servers.where(ServerStatus::mayTakeReplica).stream()
            .filter(server -> server.totalBytes() > 0)
            .map(this::shortageBytes)
            .sorted()
            .limit(settings.replication())
            .toList();
    return shortages.isEmpty() ? 0 : shortages.getLast();
  }

  private long shortageBytes(Server server) {
    double load = (double) metadata.read(view -> view.bytesAt(server.id())) / server.totalBytes();
    long reserved =
        server.disks().stream()
            .mapToLong(disk -> SpaceReserve.WRITES.bytes(disk.totalBytes(), load))
            .sum();
    long wanted =
        Math.max(
            server.totalBytes() / FREE_FRACTION, reserved + FREE_CHUNKS * settings.chunkBytes());
    return Math.max(0, wanted - server.freeBytes());
  }
}
