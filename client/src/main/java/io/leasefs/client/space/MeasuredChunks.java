package io.leasefs.client.space;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeMap;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.proto.v1.DiskExtentProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.proto.v1.MeasuredReplicasProto;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Adds up what the chunkservers have measured for each chunk, so that a shared disk block counts
 * once. Not thread-safe.
 */
final class MeasuredChunks {
  private static final int MAX_CHUNKS = 250_000;
  private static final int MAX_EXTENTS = 500_000;

  private static final class Sum {
    int replicas;
    long bytes;
    long sharedBytes;
    long sharedWith;
  }

  private final NavigableMap<ChunkHandle, Sum> sums = new TreeMap<>();

  /** By file system, the shared extents that have yet to be compared. */
  private final Map<String, NavigableMap<ChunkHandle, List<DiskExtentProto>>> shared =
      new HashMap<>();

  private int extents;
  private boolean incomplete;

  void add(MeasureDisksResponse page) {
    page.getReplicaBytesMap().forEach((chunk, bytes) -> addReplica(new ChunkHandle(chunk), bytes));
    page.getSharedExtentsMap()
        .forEach((chunk, all) ->
            addExtents(page.getFileSystem(), new ChunkHandle(chunk), all.getExtentsList()));
  }

  private void addReplica(ChunkHandle chunk, long bytes) {
    if (sums.size() >= MAX_CHUNKS && !sums.containsKey(chunk)) {
      incomplete = true;
      return;
    }
    Sum sum = sumOf(chunk);
    sum.replicas++;
    sum.bytes += bytes;
  }

  private void addExtents(String fileSystem, ChunkHandle chunk, List<DiskExtentProto> all) {
    if (!sums.containsKey(chunk) || extents + all.size() > MAX_EXTENTS) {
      incomplete = true;
      return;
    }
    extents += all.size();
    shared
        .computeIfAbsent(fileSystem, name -> new TreeMap<>())
        .computeIfAbsent(chunk, handle -> new ArrayList<>())
        .addAll(all);
  }

  /** Whether a limit was reached, so that some chunks count at their full length. */
  boolean isIncomplete() {
    return incomplete;
  }

  /**
   * Leaves each shared block only to the newest chunk that has it. Call it after the last page.
   *
   * @return the bytes that the pages have counted more than once
   */
  long removeDuplicates() {
    long duplicateBytes = 0;
    for (NavigableMap<ChunkHandle, List<DiskExtentProto>> chunks : shared.values()) {
      FileSystemBlocks blocks = new FileSystemBlocks();
      chunks.descendingMap().forEach((chunk, all) -> all.forEach(one -> blocks.add(chunk, one)));
      duplicateBytes += blocks.duplicateBytes;
    }
    shared.clear();
    return duplicateBytes;
  }

  /** The first chunks above a handle. */
  Map<Long, MeasuredReplicasProto> after(ChunkHandle handle, int limit) {
    Map<Long, MeasuredReplicasProto> page = new HashMap<>();
    for (Map.Entry<ChunkHandle, Sum> entry : sums.tailMap(handle, false).entrySet()) {
      if (page.size() == limit) {
        break;
      }
      Sum sum = entry.getValue();
      // An extent includes the unused end of a file's last block.
      long bytes = Math.max(0, sum.bytes);
      page.put(
          entry.getKey().value(),
          MeasuredReplicasProto.newBuilder()
              .setReplicas(sum.replicas)
              .setBytes(bytes)
              .setSharedBytes(sum.sharedBytes)
              .setSharedWith(sum.sharedWith)
              .build());
    }
    return page;
  }

  private Sum sumOf(ChunkHandle chunk) {
    return sums.computeIfAbsent(chunk, handle -> new Sum());
  }

  /** The shared blocks of one file system. Chunks must be added from the newest to the oldest. */
  private final class FileSystemBlocks {
    private final RangeMap<Long, ChunkHandle> countedFor = TreeRangeMap.create();
    private final RangeSet<Long> duplicates = TreeRangeSet.create();
    private long duplicateBytes;

    void add(ChunkHandle chunk, DiskExtentProto extent) {
      if (extent.getLengthBytes() <= 0) {
        return;
      }
      Range<Long> range =
          Range.closedOpen(extent.getStart(), extent.getStart() + extent.getLengthBytes());
      RangeSet<Long> uncounted = TreeRangeSet.create(List.of(range));
      countedFor
          .subRangeMap(range)
          .asMapOfRanges()
          .forEach((part, newer) -> {
            uncounted.remove(part);
            addDuplicate(part, chunk, sumOf(newer));
          });
      uncounted.asRanges().forEach(part -> countedFor.put(part, chunk));
    }

    private void addDuplicate(Range<Long> part, ChunkHandle older, Sum newer) {
      duplicateBytes += length(part);
      sumOf(older).bytes -= length(part);
      for (Range<Long> first : duplicates.complement().subRangeSet(part).asRanges()) {
        newer.sharedBytes += length(first);
      }
      duplicates.add(part);
      if (newer.sharedWith == 0 || older.value() < newer.sharedWith) {
        newer.sharedWith = older.value();
      }
    }
  }

  private static long length(Range<Long> range) {
    return range.upperEndpoint() - range.lowerEndpoint();
  }
}
