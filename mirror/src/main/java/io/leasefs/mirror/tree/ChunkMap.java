package io.leasefs.mirror.tree;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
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
import java.util.List;
import java.util.function.Predicate;

/** Where a file's sealed chunks and holes lie, and the checksum of their content. */
final class ChunkMap {
  private record Extent(long handle, long start, long end) {}

  private static final Comparator<Extent> BY_START = Comparator.comparingLong(Extent::start);

  private final FileLayout firstPage;
  private final List<Extent> extents = new ArrayList<>();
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

  RangeSet<Long> all() {
    return ranges(_ -> true);
  }

  RangeSet<Long> holes() {
    return ranges(extent -> new ChunkHandle(extent.handle()).isHole());
  }

  /**
   * What may differ from the file in another snapshot. A chunk in a snapshot never changes. Equal
   * checksums would prove less: all pages that end with their own CRC32C have the same one.
   */
  RangeSet<Long> changedSince(ChunkMap base) {
    RangeSet<Long> changed = ranges(extent -> !base.contains(extent));
    RangeSet<Long> keptHoles = holes();
    keptHoles.removeAll(base.holes().complement());
    changed.removeAll(keptHoles);
    return changed;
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
