package io.leasefs.chunkserver.store;

import io.leasefs.chunkserver.pack.PackStore;
import io.leasefs.chunkserver.store.directory.ChunkNames;
import io.leasefs.common.api.SpaceUsage.DiskCursor;
import io.leasefs.common.api.SpaceUsage.DiskPage;
import io.leasefs.common.api.SpaceUsage.Extent;
import io.leasefs.common.api.SpaceUsage.Overhead;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.server.disk.DirectorySizes;
import java.io.IOException;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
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

  private final Map<Overhead, Long> overhead = new EnumMap<>(Overhead.class);
  private final Map<ChunkHandle, Long> replicaBytes = new HashMap<>();
  private final Map<ChunkHandle, List<Extent>> sharedExtents = new HashMap<>();
  private final DirectorySizes sizes;
  private int extents;
  private long storedBytes;

  private DiskMeter(DirectorySizes sizes) {
    this.sizes = sizes;
  }

  /** Blocks for about a second at most. It leaves out the disks that have failed. */
  public static DiskPage measure(
      Map<ChunkStore, DirectorySizes> disks, DiskCursor from, Clock clock) {
    if (from.disk() < 0 || from.folder() < 0) {
      throw LeaseFsException.invalid("not a position on the disks: " + from);
    }
    List<ChunkStore> stores =
        disks.keySet().stream()
            .sorted(Comparator.comparing(store -> store.diskId().toString()))
            .toList();
    Optional<DiskCursor> nextDisk =
        from.disk() < stores.size() - 1
            ? Optional.of(new DiskCursor(from.disk() + 1, 0, ""))
            : Optional.empty();
    ChunkStore store = from.disk() < stores.size() ? stores.get(from.disk()) : null;
    if (store == null || store.health().failure().isPresent()) {
      return new DiskPage("", 0, 0, Map.of(), Map.of(), Map.of(), nextDisk);
    }
    DiskMeter meter = new DiskMeter(Objects.requireNonNull(disks.get(store)));
    if (from.folder() == 0 && from.after().isEmpty()) {
      meter.addPackRecords(store.packTotals());
    }
    try {
      Optional<DiskCursor> next = meter.walk(from, clock).or(() -> nextDisk);
      return new DiskPage(
          meter.sizes.fileSystem(),
          meter.sizes.fileSystemUsedBytes(),
          meter.storedBytes,
          meter.overhead,
          meter.replicaBytes,
          meter.sharedExtents,
          next);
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
  private Optional<DiskCursor> walk(DiskCursor from, Clock clock) throws IOException {
    long startNanos = clock.nanos();
    int files = 0;
    for (int index = from.folder(); index < FOLDERS.size(); index++) {
      String folder = FOLDERS.get(index);
      NavigableSet<String> names = sizes.list(folder);
      for (String name : names.tailSet(index == from.folder() ? from.after() : "", false)) {
        sizes.size(folder, name).ifPresent(size -> addFile(folder, name, size, names));
        if (++files == PAGE_FILES
            || extents >= PAGE_EXTENTS
            || clock.nanos() - startNanos > PAGE_NANOS) {
          return Optional.of(new DiskCursor(from.disk(), index, name));
        }
      }
    }
    return Optional.empty();
  }

  private void addFile(String folder, String name, DirectorySizes.Size size, Set<String> siblings) {
    storedBytes += size.allocatedBytes();
    long content = Math.min(size.lengthBytes(), size.allocatedBytes());
    Optional<ChunkHandle> chunk =
        name.endsWith(ChunkNames.DATA) ? ChunkNames.ofPath(name) : Optional.empty();
    if (chunk.isPresent()) {
      List<Extent> shared = sizes.sharedExtents(folder, name, PAGE_EXTENTS);
      if (!shared.isEmpty()) {
        sharedExtents.put(chunk.get(), shared);
        extents += shared.size();
      }
      // The master counts the content. It lacks the length of an open chunk, and knows neither
      // holes nor shared blocks.
      if (content < size.lengthBytes()
          || !shared.isEmpty()
          || siblings.contains(name.replace(ChunkNames.DATA, ChunkNames.JOURNAL))) {
        replicaBytes.put(chunk.get(), content);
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
    overhead.merge(part, bytes, Long::sum);
  }
}
