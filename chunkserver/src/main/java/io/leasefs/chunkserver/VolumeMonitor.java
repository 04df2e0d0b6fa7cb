package io.leasefs.chunkserver;

import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.Scrubber;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.EventKind;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background work of one data directory and notifies its replicas when it fails or fills
 * up. Each directory has its own monitor, so a hung disk does not delay the others.
 */
final class VolumeMonitor {
  private static final Logger logger = LoggerFactory.getLogger(VolumeMonitor.class);

  private static final long SCRUB_RETRY_NANOS = 60_000_000_000L;

  private final ReplicaLoop.Context context;
  private final ChunkStore volume;
  private final ReplicaTable table;
  private final ReplicaRepair repair;
  private final Executor disk;
  private final AtomicBoolean checking = new AtomicBoolean();
  private volatile DiskReport report;
  private volatile boolean stopped;

  // The conditions that the replicas have been told about. Used by one check at a time.
  private boolean knownFull;
  private boolean knownFailed;

  VolumeMonitor(
      ReplicaLoop.Context context,
      ChunkStore volume,
      ReplicaTable table,
      ReplicaRepair repair,
      Executor disk) {
    this.context = context;
    this.volume = volume;
    this.table = table;
    this.repair = repair;
    this.disk = disk;
    this.report = volume.report(table.terms().stallNanos());
    for (ChunkStore.Unreadable lost : volume.unreadable()) {
      logger.error("chunk cannot be read chunk={} reason=\"{}\"", lost.handle(), lost.why());
      record(EventKind.REPLICA_DAMAGED, Optional.of(lost.handle()), Map.of("why", lost.why()));
    }
  }

  /** The result of the last check. */
  DiskReport report() {
    return report;
  }

  /**
   * Starts a check and runs {@code reported} after it. If the previous check is still running, only
   * updates whether the disk is stalled.
   */
  void tick(Runnable reported) {
    if (checking.getAndSet(true)) {
      DiskReport last = report;
      report =
          new DiskReport(
              last.disk(),
              last.freeBytes(),
              last.totalBytes(),
              last.full(),
              volume.stalledNanos() > table.terms().stallNanos());
      reported.run();
      return;
    }
    volume.execute(
        () -> {
          try {
            check();
          } finally {
            checking.set(false);
          }
          reported.run();
        });
  }

  void stop() {
    stopped = true;
  }

  private void check() {
    if (!knownFailed) {
      volume.maintain();
      report = volume.report(table.terms().stallNanos());
      volume.health().failure().ifPresentOrElse(this::failed, this::checkSpace);
    }
  }

  private void failed(String reason) {
    knownFailed = true;
    report = volume.report(0);
    logger.error(
        "disk has failed disk={} reason=\"{}\" hint=\"its chunks are copied elsewhere; repair the"
            + " disk and restart this server\"",
        volume.diskId(),
        reason);
    record(EventKind.DISK_FAILED, Optional.empty(), Map.of("why", reason));
    notifyReplicas(new ReplicaEvent.DiskFailed(reason));
  }

  private void checkSpace() {
    if (volume.health().isNearlyFull() != knownFull) {
      knownFull = !knownFull;
      logger.warn("disk nearlyFull={} disk={}", knownFull, volume.diskId());
      notifyReplicas(new ReplicaEvent.SpaceChanged(knownFull));
    }
    if (!knownFull) {
      volume.outOfSpace().forEach(chunk -> repair.resume(chunk, "the disk can be written again"));
    }
  }

  private void notifyReplicas(ReplicaEvent event) {
    for (ReplicaLoop loop : table.all()) {
      if (loop.volume() == volume) {
        loop.post(event);
      }
    }
  }

  void startScrubbing(long bytesPerSecond, long roundNanos) {
    scrub(new Scrubber(volume, bytesPerSecond, roundNanos, this::corruptionFound));
  }

  private void scrub(Scrubber scrubber) {
    if (!stopped && volume.health().failure().isEmpty()) {
      disk.execute(() -> context.scheduler().after(scrubStep(scrubber), () -> scrub(scrubber)));
    }
  }

  private long scrubStep(Scrubber scrubber) {
    try {
      return scrubber.step(context.clock().nanos());
    } catch (RuntimeException e) {
      logger.error("scrubbing failed", e);
      return SCRUB_RETRY_NANOS;
    }
  }

  private void corruptionFound(ReplicaContent content, Scrubber.Finding finding) {
    if (!stopped) {
      record(
          EventKind.SCRUB_FOUND_DAMAGE,
          Optional.of(finding.chunk()),
          Map.of("blocks", finding.blocks().toString(), "why", finding.why()));
      table.corruptionFound(content, finding.why());
    }
  }

  private void record(EventKind kind, Optional<ChunkHandle> chunk, Map<String, String> fields) {
    context.events().record(kind, Optional.of(context.self()), chunk, 0, fields);
  }
}
