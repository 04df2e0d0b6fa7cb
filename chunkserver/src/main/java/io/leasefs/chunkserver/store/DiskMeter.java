package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.SpaceUsage.Overhead;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.proto.v1.DiskCursorProto;
import io.leasefs.proto.v1.DiskExtentProto;
import io.leasefs.proto.v1.ExtentsProto;
import io.leasefs.proto.v1.MeasureDisksResponse;
import io.leasefs.server.disk.DirectorySizes;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Measures one page of the files in a server's data directories, and sorts them by purpose. */
public final class DiskMeter {
  private static final int PAGE_FILES = 20_000;

  /** A page ends at this many shared extents, and its last file adds at most as many again. */
  private static final int PAGE_EXTENTS = 20_000;

  private static final long PAGE_NANOS = 1_000_000_000;

  private static final List<String> FOLDERS =
      Stream.concat(
              Stream.of("", PackStore.DIRECTORY, ChunkNames.ROOT),
              IntStream.range(0, 256).mapToObj(ChunkNames::folder))
          .toList();

  private final MeasureDisksResponse.Builder page = MeasureDisksResponse.newBuilder();
  private final DirectorySizes sizes;
  private int extents;

  private DiskMeter(DirectorySizes sizes) {
    this.sizes = sizes;
  }

  /** Blocks for about a second at most. It leaves out the disks that have failed. */
  public static MeasureDisksResponse measure(
      Map<ChunkStore, DirectorySizes> disks, DiskCursorProto from, Clock clock) {
    if (from.getDisk() < 0 || from.getFolder() < 0) {
      throw LeaseFsException.invalid(
          "not a position on the disks: disk " + from.getDisk() + ", folder " + from.getFolder());
    }
    List<ChunkStore> stores =
        disks.keySet().stream()
            .sorted(Comparator.comparing(store -> store.diskId().toString()))
            .toList();
    Optional<DiskCursorProto> nextDisk =
        from.getDisk() < stores.size() - 1
            ? Optional.of(DiskCursorProto.newBuilder().setDisk(from.getDisk() + 1).build())
            : Optional.empty();
    ChunkStore store = from.getDisk() < stores.size() ? stores.get(from.getDisk()) : null;
    if (store == null || store.health().failure().isPresent()) {
      MeasureDisksResponse.Builder empty = MeasureDisksResponse.newBuilder();
      nextDisk.ifPresent(empty::setNext);
      return empty.build();
    }
    DiskMeter meter = new DiskMeter(Objects.requireNonNull(disks.get(store)));
    if (from.getFolder() == 0 && from.getAfter().isEmpty()) {
      meter.addPackRecords(store.packTotals());
    }
    try {
      meter.walk(from, clock).or(() -> nextDisk).ifPresent(meter.page::setNext);
      return meter
          .page
          .setFileSystem(meter.sizes.fileSystem())
          .setFileSystemUsedBytes(meter.sizes.fileSystemUsedBytes())
          .build();
    } catch (IOException e) {
      throw new LeaseFsException(
          ErrorCode.INTERNAL,
          "disk " + store.diskId() + " cannot be measured: " + e.getMessage(),
          "see 'leasefs disk ls'",
          e);
    }
  }

  /** The garbage is the size of the pack files, less these records. */
  private void addPackRecords(PackStore.Totals totals) {
    add(Overhead.CHECKSUMS, totals.recordBytes() - totals.contentBytes());
    add(Overhead.PACK_GARBAGE, -totals.recordBytes());
  }

  /** Returns where to continue, unless the directory is finished. */
  private Optional<DiskCursorProto> walk(DiskCursorProto from, Clock clock) throws IOException {
    long startNanos = clock.nanos();
    int files = 0;
    for (int index = from.getFolder(); index < FOLDERS.size(); index++) {
      String folder = FOLDERS.get(index);
      NavigableSet<String> names = sizes.list(folder);
      for (String name :
          names.tailSet(index == from.getFolder() ? from.getAfter() : "", /* inclusive= */ false)) {
        sizes.size(folder, name).ifPresent(size -> addFile(folder, name, size, names));
        if (++files == PAGE_FILES
            || extents >= PAGE_EXTENTS
            || clock.nanos() - startNanos > PAGE_NANOS) {
          return Optional.of(from.toBuilder().setFolder(index).setAfter(name).build());
        }
      }
    }
    return Optional.empty();
  }

  private void addFile(String folder, String name, DirectorySizes.Size size, Set<String> siblings) {
    page.setStoredBytes(page.getStoredBytes() + size.allocatedBytes());
    long content = Math.min(size.lengthBytes(), size.allocatedBytes());
    Optional<ChunkHandle> chunk =
        name.endsWith(ChunkNames.DATA) ? ChunkNames.ofPath(name) : Optional.empty();
    if (chunk.isPresent()) {
      List<DiskExtentProto> shared = sizes.sharedExtents(folder, name, PAGE_EXTENTS);
      if (!shared.isEmpty()) {
        page.putSharedExtents(
            chunk.get().value(), ExtentsProto.newBuilder().addAllExtents(shared).build());
        extents += shared.size();
      }
      // The master counts the content. It lacks the length of an open chunk, and knows neither
      // holes nor shared blocks.
      if (content < size.lengthBytes()
          || !shared.isEmpty()
          || siblings.contains(name.replace(ChunkNames.DATA, ChunkNames.JOURNAL))) {
        page.putReplicaBytes(chunk.get().value(), content);
      }
    } else {
      add(purpose(folder, name), content);
    }
    add(Overhead.ROUNDING, size.allocatedBytes() - content);
  }

  private static Overhead purpose(String folder, String name) {
    if (folder.equals(PackStore.DIRECTORY)) {
      return name.endsWith(".pack") ? Overhead.PACK_GARBAGE : Overhead.CHECKSUMS;
    }
    if (name.endsWith(ChunkNames.JOURNAL)) {
      return Overhead.JOURNALS;
    }
    if (name.endsWith(ChunkNames.ORPHAN)) {
      return Overhead.QUARANTINE;
    }
    return name.endsWith(ChunkNames.NEW) ? Overhead.INCOMPLETE : Overhead.SERVER_FILES;
  }

  private void add(Overhead part, long bytes) {
    page.putOverhead(part.text(), page.getOverheadOrDefault(part.text(), 0) + bytes);
  }
}
