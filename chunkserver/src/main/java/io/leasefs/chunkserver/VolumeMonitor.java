package io.leasefs.chunkserver;

import com.google.common.base.Throwables;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.ChunkStore;
import io.leasefs.chunkserver.store.Scrubber;
import io.leasefs.chunkserver.store.chunk.ReplicaContent;
import io.leasefs.chunkserver.volume.RetrySchedule;
import io.leasefs.chunkserver.volume.VolumeSet;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.EventKind;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the background work of one data directory and notifies its replicas when it fails, returns
 * or fills up. Each directory has its own monitor, so a hung disk does not delay the others.
 */
final class VolumeMonitor {
  private static final Logger logger = LoggerFactory.getLogger(VolumeMonitor.class);

  private final ReplicaLoop.Context context;
  private final ChunkStore volume;
  private final ReplicaTable table;
  private final ReplicaRepair repair;
  private final DiskSettings settings;
  private final ScrubLoop scrubs;
  private final VolumeSet volumes;
  private final VolumeDrainer drainer;
  private final AtomicBoolean checking = new AtomicBoolean();
  private final AtomicBoolean knownFailed = new AtomicBoolean();
  private final RetrySchedule retries = new RetrySchedule();
  private volatile boolean replicasLoaded = true;
  private volatile boolean stalled;
  private volatile boolean stopped;

  // What the replicas have been told. Used by one check at a time.
  private boolean knownFull;

  VolumeMonitor(
      ReplicaLoop.Context context,
      ChunkStore volume,
      VolumeSet volumes,
      ReplicaTable table,
      ReplicaRepair repair,
      DiskSettings settings) {
    this.context = context;
    this.volume = volume;
    this.table = table;
    this.repair = repair;
    this.settings = settings;
    this.volumes = volumes;
    this.drainer = new VolumeDrainer(volume, volumes, table);
    this.scrubs =
        new ScrubLoop(
            context.clock(), context.scheduler(), volume, settings, this::corruptionFound);
    this.stalled = volume.report(table.terms().stallNanos()).stalled();
    volume.onBadSector(table::corruptionFound);
    for (ChunkStore.Unreadable lost : volume.unreadable()) {
      logger.error("chunk cannot be read chunk={} reason=\"{}\"", lost.handle(), lost.why());
      record(EventKind.REPLICA_DAMAGED, Optional.of(lost.handle()), Map.of("why", lost.why()));
    }
  }

  /** The result of the last check. */
  DiskReport report() {
    Optional<String> failure = volume.health().failure();
    return volume
        .health()
        .lastReport(
            stalled,
            new DiskDetails(
                volumes.known().pathOf(volume.diskId()),
                failure.orElse(""),
                volume.progress().isUnresponsive(),
                failure.isPresent() ? 0 : volume.count(),
                volume.quarantinedFiles(),
                scrubs.scrubber().hasCompleted(),
                scrubs.scrubber().ageSeconds(),
                scrubs.isInRound(),
                volumes.isDraining(volume),
                drainer.isBlocked()));
  }

  DiskId diskId() {
    return volume.diskId();
  }

  ScrubLoop scrubs() {
    return scrubs;
  }

  /** Records that the disk was added with replicas, which are loaded when it enters service. */
  void addedOutOfService() {
    replicasLoaded = false;
    knownFailed.set(true);
  }

  /** Tries a disk that is out of service again, if that is due. Call it before each tick. */
  void retry(VolumeRecovery recovery, Runnable whenReturned) {
    if (!knownFailed.get()) {
      retries.tickInService();
    } else if (retries.tickOutOfService(
        !stopped && volume.progress().isIdle() && !volume.health().needsRestart())) {
      if (replicasLoaded) {
        // As on a full disk, each queue stops writing, but still learns of a failed flush.
        var outage = new TransientDiskException("its disk is out of service");
        volume.chunks().forEach(chunk -> chunk.queue().flushFailed(outage));
      }
      var _ =
          recovery
              .attempt(volume)
              .thenRunAsync(this::returned, volume::execute)
              .whenComplete((_, failure) -> {
                retries.attemptEnded();
                if (failure != null) {
                  logger.warn(
                      "disk stays out of service disk={} reason=\"{}\"",
                      diskId(),
                      Throwables.getRootCause(failure).getMessage());
                } else if (!stopped) {
                  whenReturned.run();
                }
              });
    }
  }

  private void returned() {
    logger.info("disk is back in service disk={}", diskId());
    if (replicasLoaded) {
      repair.resumeAll(volume);
    } else {
      repair.loadAll(volume);
      replicasLoaded = true;
    }
    knownFailed.set(false);
    stalled = volume.report(table.terms().stallNanos()).stalled();
  }

  /**
   * Starts a check and runs {@code reported} after it. If the previous check is still running, only
   * updates whether the disk is stalled or has failed.
   */
  void tick(Runnable reported) {
    long hungSeconds = volume.progress().checkForHang();
    if (settings.timeoutSeconds() > 0 && hungSeconds >= settings.timeoutSeconds()) {
      volume.health().fail("it has not responded for " + hungSeconds + " s");
    }
    if (volume.progress().isUnresponsive() || checking.getAndSet(true)) {
      stalled = volume.stalledNanos() > table.terms().stallNanos();
      if (!knownFailed.get()) {
        volume.health().failure().ifPresent(this::failed);
      }
      reported.run();
      return;
    }
    volume.execute(() -> {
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
    scrubs.stop();
    drainer.stop();
  }

  private void check() {
    if (!knownFailed.get() && !stopped) {
      volume.maintain();
      for (ReplicaContent content : volume.sharedDamage().step()) {
        table.corruptionFound(content, "it shares a corrupt block with another replica");
      }
      drainer.tick();
      verifySuspect();
      stalled = volume.report(table.terms().stallNanos()).stalled();
      volume.health().failure().ifPresentOrElse(this::failed, this::checkSpace);
    }
  }

  private void verifySuspect() {
    if (table.isServing()) {
      volume
          .corrupt()
          .verifyNext()
          .ifPresent(content -> table.corruptionFound(content, "it is still corrupt"));
    }
  }

  private synchronized void failed(String reason) {
    if (knownFailed.get()) {
      return;
    }
    retries.diskFailed();
    knownFailed.set(true);
    logger.error(
        "disk has failed disk={} reason=\"{}\" hint=\"its chunks are copied elsewhere; it returns"
            + " by itself if it works again; otherwise replace it\"",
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
    table.on(volume).forEach(loop -> loop.post(event));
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
