package io.leasefs.fuse.fs;

import com.google.common.collect.Lists;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.fuse.kernel.PeriodicTask;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the mount's open files readable when another client deletes them. Thread-safe.
 *
 * <p>Opening a file sends nothing. The files that stay open for a second are held together in one
 * request, and the master delays purging for long enough that this finds a file that has been
 * deleted meanwhile.
 */
final class OpenFileHolds implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(OpenFileHolds.class);
  private static final long TICK_MILLIS = 500;
  private static final long HOLD_AFTER_NANOS = 1_000_000_000L;

  private final NamespaceClient namespace;
  private final DelegationClient delegations;
  private final Map<FileId, OpenInode> open;

  /** The opening for which each hold was made. Changed under this object's monitor. */
  private final Map<FileId, OpenInode> held = new ConcurrentHashMap<>();

  /** The files that the master may hold, including those whose request has failed. */
  private final Set<FileId> requested = ConcurrentHashMap.newKeySet();

  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("fuse-holds").factory());

  OpenFileHolds(LeaseFs fs, DelegationClient delegations, Map<FileId, OpenInode> open) {
    this.namespace = InternalAccess.namespace(fs);
    this.delegations = delegations;
    this.open = open;
    PeriodicTask.start(timer, TICK_MILLIS, this::tick);
  }

  /** Holds a file that was not found. Returns whether it is open, and so worth another lookup. */
  boolean reclaim(FileId id) {
    OpenInode file = open.get(id);
    if (file != null) {
      hold(List.of(file));
    }
    return file != null;
  }

  /** Makes another hold of an open file, so that no release for an earlier opening overtakes it. */
  void afterRelease(FileId id, Runnable hold) {
    if (requested.contains(id)) {
      synchronized (this) {
        hold.run();
      }
    } else {
      hold.run();
    }
  }

  /** Ends the hold on a closed file now, so that removing it retains nothing. */
  void beforeRemoval(FileId id) {
    if (requested.contains(id)) {
      releaseClosed();
    }
  }

  private void tick() {
    long now = System.nanoTime();
    List<OpenInode> due =
        open.values().stream()
            .filter(file ->
                now - file.openedNanos >= HOLD_AFTER_NANOS
                    && !file.held
                    && !file.equals(held.get(file.inode.id)))
            .toList();
    try {
      due.forEach(file -> Waits.join(delegations.settle(file.inode.id)));
      Lists.partition(due, SmallFiles.MAX_BATCH).forEach(this::hold);
      releaseClosed();
    } catch (LeaseFsException failure) {
      log.debug("holds are repeated later code={}: {}", failure.code(), failure.getMessage());
    }
  }

  private synchronized void hold(List<OpenInode> files) {
    List<FileId> ids = files.stream().map(file -> file.inode.id).toList();
    requested.addAll(ids);
    Waits.change(namespace.setAllHeld(ids, /* held= */ true));
    files.forEach(file -> held.put(file.inode.id, file));
  }

  private synchronized void releaseClosed() {
    List<FileId> closed = requested.stream().filter(id -> !open.containsKey(id)).toList();
    for (List<FileId> batch : Lists.partition(closed, SmallFiles.MAX_BATCH)) {
      batch.forEach(held::remove);
      Waits.change(namespace.setAllHeld(batch, /* held= */ false));
      batch.forEach(requested::remove);
    }
  }

  /** The remaining holds end with the client's session. */
  @Override
  public void close() {
    timer.shutdown();
  }
}
