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
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Predicate;

/** Where a file's sealed chunks and holes lie, and the checksum of their content. */
final class ChunkMap {
  private record Extent(ChunkHandle handle, long start, long end) {}

  private final FileLayout firstPage;
  private final Set<Extent> extents = new LinkedHashSet<>();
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
    extents.add(new Extent(chunk.handle(), chunk.fileOffset(), lengthBytes));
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
    return ranges(extent -> extent.handle().isHole());
  }

  /**
   * What may differ from the file in another snapshot. A chunk in a snapshot never changes. Equal
   * checksums would prove less: all pages that end with their own CRC32C have the same one.
   */
  RangeSet<Long> changedSince(ChunkMap base) {
    RangeSet<Long> changed = ranges(extent -> !base.extents.contains(extent));
    RangeSet<Long> keptHoles = holes();
    keptHoles.removeAll(base.holes().complement());
    changed.removeAll(keptHoles);
    return changed;
  }

  private RangeSet<Long> ranges(Predicate<Extent> wanted) {
    RangeSet<Long> ranges = TreeRangeSet.create();
    extents.stream()
        .filter(wanted)
        .forEach(extent -> ranges.add(Range.closedOpen(extent.start(), extent.end())));
    return ranges;
  }
}
