package io.leasefs.chunkserver.store.directory;

import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import io.leasefs.server.disk.Errno;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides when a data directory has failed as a whole. Thread-safe. */
public final class DiskHealth {
  /** Below this much free space a disk reports that it is full. */
  static final long RESERVE_BYTES = 64 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(DiskHealth.class);

  /**
   * After a failed write the store switches to a new pack file. This many failures in a row fail
   * the whole disk.
   */
  private static final int MAX_PACK_FAILURES = 16;

  /** Small, synced files. There are several, so that one bad sector does not fail a probe. */
  private static final List<String> PROBED_FILES = List.of(DiskState.NAME, "server", "VERSION");

  private final Disk disk;
  private final DiskId id;
  private volatile @Nullable String failure;
  private volatile boolean needsRestart;
  private volatile long probedErrors;
  private volatile boolean nearlyFull;
  private volatile long freeBytes;
  private volatile long totalBytes;

  /**
   * The distinct errors since the last successful pack write. A set, because callers that shared a
   * write report the same error. Guarded by this.
   */
  private final Set<Throwable> packErrors = new HashSet<>();

  public DiskHealth(Disk disk, DiskId id) {
    this.disk = disk;
    this.id = id;
  }

  /** The reason why the directory has failed; empty while it is healthy. */
  public Optional<String> failure() {
    return Optional.ofNullable(failure);
  }

  /** Whether the disk was nearly full at the last report. */
  public boolean isNearlyFull() {
    return nearlyFull;
  }

  /** Takes the directory out of service. */
  public synchronized void fail(String reason) {
    if (failure == null) {
      failure = reason;
    }
  }

  /** Takes the directory out of service in such a way that only opening it anew can help. */
  public synchronized void failUntilRestart(String reason) {
    if (!needsRestart) {
      failure = reason + "; restart the server";
      needsRestart = true;
    }
  }

  public boolean needsRestart() {
    return needsRestart;
  }

  /** Puts the directory back in service. */
  public synchronized void restore() throws IOException {
    if (needsRestart) {
      throwIfFailed();
    }
    packErrors.clear();
    failure = null;
  }

  /**
   * Probes the disk if there are new errors, and fails it if it can read nothing. May block.
   *
   * @param errors the current {@link DiskProgress#errors}
   */
  public void probeAfter(long errors) {
    if (failure != null || errors == probedErrors) {
      return;
    }
    try {
      probe();
      probedErrors = errors;
    } catch (TransientDiskException e) {
      LOG.debug("probe is postponed disk={} error={}", id, e.getMessage());
    } catch (IOException e) {
      fail("it cannot be read: " + e.getMessage());
    }
  }

  /** Throws unless the directory that was opened is still there and can be read. Blocks. */
  public void requireReadable() throws IOException {
    if (!disk.exists(ChunkNames.folder(255))) {
      throw new IOException("the directory '" + ChunkNames.folder(255) + "' is gone");
    }
    if (disk.isReplaced()) {
      // Open descriptors, including the one for flushes, still refer to the old file system.
      failUntilRestart("its directory was replaced or mounted anew");
      throwIfFailed();
    }
    probe();
  }

  private void probe() throws IOException {
    for (String name : PROBED_FILES) {
      try {
        disk.probe(name);
        return;
      } catch (IOException e) {
        if (e instanceof TransientDiskException || name.equals(PROBED_FILES.getLast())) {
          throw e;
        }
      }
    }
  }

  /** Checks the disk, which may block. A size of 0 tells the master that the disk has failed. */
  public DiskReport report(boolean stalled) {
    requireDirectory(ChunkNames.folder(255));
    try {
      if (failure == null) {
        freeBytes = disk.freeBytes();
        totalBytes = disk.totalBytes();
      }
    } catch (IOException e) {
      LOG.warn(
          "free space cannot be determined; using the last value disk={} error={}",
          id,
          e.getMessage());
    }
    DiskReport report = lastReport(stalled, DiskDetails.UNKNOWN);
    nearlyFull = report.full();
    return report;
  }

  /** Reports the space as of the last check. Never blocks. */
  public DiskReport lastReport(boolean stalled, DiskDetails details) {
    return failure == null
        ? new DiskReport(id, freeBytes, totalBytes, freeBytes < RESERVE_BYTES, stalled, details)
        : new DiskReport(id, 0, 0, /* full= */ true, /* stalled= */ true, details);
  }

  /**
   * The free space above 5 % of the disk and the reserve, as of the last check. May be negative.
   */
  public long spareBytes() {
    return freeBytes - totalBytes / 20 - RESERVE_BYTES;
  }

  /** The used space of the file system as of the last check. */
  public long usedBytes() {
    return Math.max(0, totalBytes - freeBytes);
  }

  /**
   * After a failed replica creation, fails the directory unless the cause is a lack of resources.
   */
  public void creationFailed(IOException cause, ChunkHandle handle) {
    if (Errno.EIO.caused(cause) || Errno.EROFS.caused(cause)) {
      fail(String.valueOf(cause.getMessage()));
    }
    requireDirectory(new ChunkNames(handle).folder());
  }

  /** Records the outcome of a write to the pack store; null means success. */
  public synchronized void packWritten(@Nullable Throwable error) {
    if (error == null) {
      packErrors.clear();
    } else if (!(error instanceof TransientDiskException)
        && packErrors.add(error)
        && packErrors.size() >= MAX_PACK_FAILURES) {
      fail(String.valueOf(error.getMessage()));
    }
  }

  private void requireDirectory(String name) {
    try {
      if (failure == null && !disk.exists(name)) {
        fail("the directory '" + name + "' is gone");
      }
    } catch (TransientDiskException e) {
      LOG.warn("data directory cannot be checked error={}", e.getMessage());
    } catch (IOException e) {
      fail(String.valueOf(e.getMessage()));
    }
  }

  public void throwIfFailed() throws IOException {
    if (failure != null) {
      throw new IOException("disk " + id + " has failed: " + failure);
    }
  }
}
