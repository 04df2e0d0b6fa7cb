package io.leasefs.master.cluster;

import io.leasefs.common.api.Heartbeat.DiskReport;
import java.util.ArrayList;
import java.util.List;

/**
 * The disks that one chunkserver no longer knows, because it has lost the directories that listed
 * them. They may also be gone for good, so they are remembered only for a day.
 */
public final class ForgottenDisks {
  private static final long KEEP_NANOS = 86_400_000_000_000L;

  private final List<DiskReport> disks = new ArrayList<>();
  private long sinceNanos;

  /** Compares the disks of two successive heartbeats. */
  void update(List<DiskReport> before, List<DiskReport> current, long now) {
    if (before.stream().noneMatch(old -> hasId(current, old))) {
      disks.clear();
      before.stream()
          .filter(old -> !old.failed() && old.details().replicas() > 0)
          .forEach(disks::add);
      sinceNanos = now;
    }
    disks.removeIf(old -> hasId(current, old) || hasPath(current, old));
  }

  public List<String> paths(long now) {
    return now - sinceNanos > KEEP_NANOS
        ? List.of()
        : disks.stream().map(disk -> disk.details().path()).toList();
  }

  private static boolean hasId(List<DiskReport> all, DiskReport wanted) {
    return all.stream().anyMatch(disk -> disk.disk().equals(wanted.disk()));
  }

  private static boolean hasPath(List<DiskReport> all, DiskReport wanted) {
    return all.stream().anyMatch(disk -> disk.details().path().equals(wanted.details().path()));
  }
}
