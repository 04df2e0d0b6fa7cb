package io.leasefs.chunkserver;

import io.leasefs.chunkserver.pack.PackEntry;
import io.leasefs.chunkserver.replica.ReplicaImage;
import io.leasefs.chunkserver.store.StoredChunk;
import io.leasefs.chunkserver.store.chunk.SealedReplica;
import io.leasefs.chunkserver.store.directory.DiskErrors;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves sealed replicas into the pack store, and out of memory, once they have been idle for one
 * lease period. This also migrates data directories of releases that had no pack store.
 * Thread-safe.
 */
final class ReplicaRetirer {
  private static final Logger logger = LoggerFactory.getLogger(ReplicaRetirer.class);

  /**
   * The number of replicas packed at once. They share an fsync and are held in memory until then.
   */
  private static final int MAX_RUNNING = 32;

  /** Long enough for the master to replace a damaged replica first, if it has another one. */
  private static final int REREAD_TTLS = 6;

  private final ReplicaTable table;
  private final ReplicaRepair repair;

  // Guarded by this.
  private final Set<ReplicaLoop> waiting = new LinkedHashSet<>();
  private final Set<ReplicaLoop> running = new HashSet<>();

  ReplicaRetirer(ReplicaTable table, ReplicaRepair repair) {
    this.table = table;
    this.repair = repair;
  }

  /** Looks for candidates among the replicas in memory. To be called about every second. */
  synchronized void tick() {
    if (waiting.isEmpty()) {
      for (ReplicaLoop loop : table.all()) {
        if (!running.contains(loop)
            && (isUnavailable(loop) || isDueForReread(loop) || loop.isSealedAndIdle(idleNanos()))) {
          waiting.add(loop);
        }
      }
    }
    startWaiting();
  }

  synchronized void stop() {
    waiting.clear();
  }

  private long idleNanos() {
    return table.terms().ttlNanos();
  }

  /**
   * Whether a transient disk error kept the replica from being loaded or moved out of its pack. Its
   * data in the pack is intact.
   */
  private static boolean isUnavailable(ReplicaLoop loop) {
    ReplicaReport report = loop.report();
    return loop.stored() == null
        && report.state() == Heartbeat.ReplicaState.DAMAGED
        && !report.mendable()
        && !report.condemned();
  }

  /** The replicas of a disk that is out of service are loaded anew when it returns. */
  private boolean isDueForReread(ReplicaLoop loop) {
    return loop.isDueForReread(REREAD_TTLS * idleNanos())
        && loop.volume().health().failure().isEmpty()
        && !hangs(loop);
  }

  private synchronized void startWaiting() {
    // Replicas on a hanging disk do not hold up those on the others.
    long hanging = running.stream().filter(ReplicaRetirer::hangs).count();
    while (running.size() - hanging < MAX_RUNNING && !waiting.isEmpty()) {
      ReplicaLoop loop = waiting.iterator().next();
      waiting.remove(loop);
      running.add(loop);
      loop.between(() -> begin(loop));
    }
  }

  private static boolean hangs(ReplicaLoop loop) {
    return loop.volume().progress().isUnresponsive();
  }

  private synchronized void done(ReplicaLoop loop) {
    running.remove(loop);
    startWaiting();
  }

  private void begin(ReplicaLoop loop) {
    StoredChunk stored = loop.stored();
    boolean atRest = loop.isAtRest(idleNanos());
    if (atRest && stored != null && !hangs(loop) && !loop.volume().health().isNearlyFull()) {
      ReplicaImage image = loop.committedImage();
      loop.volume().threads().execute(() -> write(loop, stored, image));
      return;
    }
    if (atRest && stored == null) {
      table.unload(loop);
    } else if (!loop.isClosed() && isUnavailable(loop)) {
      table.unloadAndReport(loop);
    } else if (!loop.isClosed() && isDueForReread(loop)) {
      reread(loop);
    }
    done(loop);
  }

  /**
   * An I/O error counts as corruption, but it may pass without the disk going out of service. The
   * replica then returns as after a restart, because it may be the last one of its chunk.
   */
  private void reread(ReplicaLoop loop) {
    if (loop.stored() != null) {
      loop.rereadFailed(); // If it succeeds, a new loop replaces this one.
      repair.resumeAfterOutage(loop);
      return;
    }
    SealedReplica sealed = loop.volume().sealed(loop.handle());
    if (sealed == null) {
      loop.rereadFailed();
      return;
    }
    try {
      List<Long> bad = sealed.badBlocks(0, Long.MAX_VALUE);
      if (bad.isEmpty()) {
        logger.info("replica resumed chunk={} why=\"it can be read again\"", loop.handle());
        loop.volume().corrupt().remove(loop.handle());
        table.unloadAndReport(loop);
      } else {
        table.unload(loop);
        table.corruptionFound(sealed, "blocks " + bad + " do not match");
      }
    } catch (IOException | RuntimeException e) {
      logger.debug("replica stays failed chunk={} reason=\"{}\"", loop.handle(), e.toString());
      loop.rereadFailed();
    }
  }

  private void write(ReplicaLoop loop, StoredChunk stored, ReplicaImage image) {
    try {
      var _ =
          loop.volume()
              .pack(stored, image)
              .whenComplete((entry, failure) -> {
                if (failure == null) {
                  loop.between(() -> finish(loop, stored, image, entry));
                } else {
                  postpone(loop, failure);
                }
              });
    } catch (IOException | RuntimeException e) {
      if (e instanceof LeaseFsException known && known.code() == ErrorCode.CORRUPT) {
        table.corruptionFound(stored, DiskErrors.detail(known));
      }
      postpone(loop, e);
    }
  }

  private void finish(ReplicaLoop loop, StoredChunk stored, ReplicaImage image, PackEntry entry) {
    if (loop.isAtRest(idleNanos()) && loop.committedImage().equals(image)) {
      loop.volume().retire(stored, entry);
      table.unload(loop);
    } else {
      loop.volume().discard(entry);
    }
    done(loop);
  }

  private void postpone(ReplicaLoop loop, Throwable cause) {
    logger.warn(
        "packing is postponed chunk={} reason=\"{}\"", loop.handle(), Causes.describe(cause));
    loop.markActive();
    done(loop);
  }
}
