package io.leasefs.mirror.tree;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeMap;
import com.google.common.collect.TreeRangeSet;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.model.FileStatus;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;

/** Where a file's sealed chunks and holes lie, and the checksum of their content. */
final class ChunkMap {
  private record Extent(long handle, long start, long end) {}

  /** Bounds the work for a file that contains one chunk very often. */
  private static final int MAX_COMPARISONS = 1 << 20;

  private static final Comparator<Extent> BY_START = Comparator.comparingLong(Extent::start);

  private final FileLayout firstPage;
  private final List<Extent> extents = new ArrayList<>();
  private final RangeSet<Long> unreachable = TreeRangeSet.create();
  private final RangeSet<Long> stored = TreeRangeSet.create();

  /** Where each chunk begins. It is filled when it is first needed. */
  private final ListMultimap<Long, Long> starts = ArrayListMultimap.create();

  private boolean sealed = true;
  private long lengthBytes;
  private int checksum;

  /** Begins an empty map, to which the caller adds all chunks in order. */
  ChunkMap(FileLayout firstPage) {
    this.firstPage = firstPage;
  }

  void add(ChunkLayout chunk) {
    ChunkSeal seal = chunk.withoutPlaceholder().seal().orElse(null);
    if (seal == null) {
      sealed = false;
      return;
    }
    lengthBytes = chunk.fileOffset() + seal.lengthBytes();
    checksum = Crc32c.combine(checksum, seal.checksum(), seal.lengthBytes());
    if (seal.lengthBytes() > 0) {
      extents.add(new Extent(chunk.handle().value(), chunk.fileOffset(), lengthBytes));
      Range<Long> range = Range.closedOpen(chunk.fileOffset(), lengthBytes);
      if (!chunk.isHole()) {
        stored.add(range);
      }
      if (!chunk.isHole() && chunk.locations().isEmpty()) {
        unreachable.add(range);
      }
    }
  }

  FileLayout firstPage() {
    return firstPage;
  }

  FileStatus status() {
    return firstPage.status();
  }

  boolean isSealed() {
    return sealed;
  }

  /** The CRC32C of the whole file, which does not depend on how it is divided into chunks. */
  int checksum() {
    return checksum;
  }

  boolean hasChecksumOf(ChunkMap other) {
    return lengthBytes == other.lengthBytes && checksum == other.checksum;
  }

  /** Whether this file is an unchanged clone of another in the same cluster. */
  boolean hasChunksOf(ChunkMap other) {
    return sealed && lengthBytes == other.lengthBytes && changedSince(other).isEmpty();
  }

  /** The chunks of which the master can reach no replica. */
  RangeSet<Long> unreachable() {
    return unreachable;
  }

  /** The length of some ranges without their holes. */
  long storedBytes(RangeSet<Long> ranges) {
    long bytes = 0;
    for (Range<Long> range : ranges.asRanges()) {
      for (Range<Long> part : stored.subRangeSet(range).asRanges()) {
        bytes += part.upperEndpoint() - part.lowerEndpoint();
      }
    }
    return bytes;
  }

  RangeSet<Long> all() {
    return ranges(_ -> true);
  }

  RangeSet<Long> rangesOf(Set<ChunkHandle> chunks) {
    return ranges(extent -> chunks.contains(new ChunkHandle(extent.handle())));
  }

  RangeSet<Long> holes() {
    return ranges(extent -> new ChunkHandle(extent.handle()).isHole());
  }

  /**
   * What may differ from the file in another snapshot. A chunk in a snapshot never changes. Equal
   * checksums would prove less: all pages that end with their own CRC32C have the same one.
   */
  RangeSet<Long> changedSince(ChunkMap base) {
    RangeSet<Long> changed = all();
    changed.removeAll(sharedWith(base, 0));
    return changed;
  }

  /** The ranges that equal those of another file, if that begins at an offset of this one. */
  RangeSet<Long> sharedWith(ChunkMap other, long offset) {
    RangeSet<Long> shared = TreeRangeSet.create();
    for (Extent extent : other.extents) {
      var moved = new Extent(extent.handle(), extent.start() + offset, extent.end() + offset);
      Range<Long> range = Range.closedOpen(moved.start(), moved.end());
      if (new ChunkHandle(extent.handle()).isHole()) {
        shared.addAll(
            stored.complement().subRangeSet(range).subRangeSet(Range.lessThan(lengthBytes)));
      } else if (contains(moved)) {
        shared.add(range);
      }
    }
    return shared;
  }

  /** Some offsets at which another file would have to begin to match chunks of this one. */
  SortedSet<Long> positionsOf(ChunkMap other) {
    SortedSet<Long> positions = new TreeSet<>();
    for (Extent extent : other.extents) {
      if (!new ChunkHandle(extent.handle()).isHole()) {
        for (long start : startsOf(extent.handle())) {
          if (positions.size() * (long) other.extents.size() >= MAX_COMPARISONS) {
            return positions;
          }
          if (start >= extent.start()) {
            positions.add(start - extent.start());
          }
        }
      }
    }
    return positions;
  }

  /**
   * The stored chunks that another file has anywhere, each with its offset there less that here.
   */
  RangeMap<Long, Long> shiftsTo(ChunkMap other) {
    RangeMap<Long, Long> shifts = TreeRangeMap.create();
    Set<Long> seen = new HashSet<>();
    for (Extent extent : other.extents) {
      if (!new ChunkHandle(extent.handle()).isHole() && seen.add(extent.handle())) {
        for (long start : startsOf(extent.handle())) {
          long end = start + extent.end() - extent.start();
          if (contains(new Extent(extent.handle(), start, end))) {
            shifts.put(Range.closedOpen(start, end), extent.start() - start);
          }
        }
      }
    }
    return shifts;
  }

  private List<Long> startsOf(long handle) {
    if (starts.isEmpty()) {
      extents.forEach(extent -> starts.put(extent.handle(), extent.start()));
    }
    return starts.get(handle);
  }

  private boolean contains(Extent extent) {
    int index = Collections.binarySearch(extents, extent, BY_START);
    return index >= 0 && extents.get(index).equals(extent);
  }

  private RangeSet<Long> ranges(Predicate<Extent> wanted) {
    RangeSet<Long> ranges = TreeRangeSet.create();
    extents.stream()
        .filter(wanted)
        .forEach(extent -> ranges.add(Range.closedOpen(extent.start(), extent.end())));
    return ranges;
  }
}
