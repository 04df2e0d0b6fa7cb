package io.leasefs.tools.bench.scale;

import io.leasefs.chunkserver.session.ReplicaInventory;
import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The replicas of one synthetic chunkserver. Most are computed from {@link ChunkRange}s, so that
 * millions take little memory. Only those that were written or changed one by one are stored.
 */
final class SyntheticStore implements ReplicaInventory {
  private final List<DiskId> disks;

  /** In the order of handles. */
  private final List<ChunkRange> ranges = new ArrayList<>();

  /** The handles in the ranges whose replicas were deleted or changed. */
  private final Set<Long> superseded = new HashSet<>();

  private final TreeMap<Long, SyntheticReplica> single = new TreeMap<>();
  private long size;

  SyntheticStore(List<DiskId> disks) {
    this.disks = disks;
  }

  long size() {
    return size;
  }

  DiskId disk(int number) {
    return disks.get(Math.floorMod(number, disks.size()));
  }

  void add(ChunkRange range) {
    boolean last = ranges.isEmpty() || ranges.getLast().lastHandle() < range.firstHandle();
    ranges.add(last ? ranges.size() : firstRangeFrom(range.firstHandle()), range);
    size += range.count();
  }

  void put(SyntheticReplica replica) {
    remove(replica.spec().handle());
    single.put(replica.spec().handle().value(), replica);
    size++;
  }

  void remove(ChunkHandle chunk) {
    if (single.remove(chunk.value()) != null
        || (findInRanges(chunk.value()).isPresent() && superseded.add(chunk.value()))) {
      size--;
    }
  }

  Optional<SyntheticReplica> find(ChunkHandle chunk) {
    return Optional.ofNullable(single.get(chunk.value())).or(() -> findInRanges(chunk.value()));
  }

  private Optional<SyntheticReplica> findInRanges(long handle) {
    int index = firstRangeFrom(handle);
    return index == ranges.size()
            || ranges.get(index).firstHandle() > handle
            || superseded.contains(handle)
        ? Optional.empty()
        : Optional.of(ranges.get(index).replica(handle, disk(ranges.get(index).disk())));
  }

  /** The index of the first range that ends at or after the handle. */
  private int firstRangeFrom(long handle) {
    int found =
        Collections.binarySearch(
            ranges,
            new ChunkRange(handle, 0, 1, 0, 0),
            Comparator.comparingLong(ChunkRange::lastHandle));
    return found < 0 ? -found - 1 : found;
  }

  @Override
  public List<ReplicaReport> reports(long afterHandle, int limit) {
    List<ReplicaReport> reports = new ArrayList<>();
    if (afterHandle == Long.MAX_VALUE) {
      return reports;
    }
    for (int i = firstRangeFrom(afterHandle + 1);
        i < ranges.size() && reports.size() < limit;
        i++) {
      ChunkRange range = ranges.get(i);
      DiskId disk = disk(range.disk());
      for (long handle = Math.max(range.firstHandle(), afterHandle + 1);
          handle <= range.lastHandle();
          handle++) {
        if (!superseded.contains(handle)) {
          reports.add(range.replica(handle, disk).report());
        }
      }
    }
    single.tailMap(afterHandle, false).values().stream()
        .limit(limit)
        .forEach(replica -> reports.add(replica.report()));
    reports.sort(Comparator.comparingLong(report -> report.spec().handle().value()));
    return reports.subList(0, Math.min(limit, reports.size()));
  }
}
