package io.leasefs.chunkserver.pack;

import static java.util.Objects.requireNonNull;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.Loops;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The pack files of one disk. Changes block on the disk under this object's lock; reads do not take
 * it.
 */
final class PackSet {
  private static final Logger LOG = LoggerFactory.getLogger(PackSet.class);

  private static final long PACK_BYTES = 64 << 20;

  /** Bounds the memory needed to list a pack of tiny records. */
  private static final int PACK_SLOTS = 32_768;

  /** The least garbage for which the current pack, or one that is mostly live, is compacted. */
  private static final long MIN_GARBAGE_BYTES = 1 << 20;

  private static final int MAX_KEPT_BUFFER_BYTES = 2 << 20;
  private static final Pattern FILE_NAME = Pattern.compile("([0-7][0-9a-f]{7})\\.(pack|index)");

  private final Disk disk;
  private final Function<String, DiskFile> files;
  private final Map<Integer, Pack> packs = new ConcurrentHashMap<>();

  // Guarded by this.
  private final Set<Pack> unflushed = new LinkedHashSet<>();
  private final Set<Pack> reclaimable = new LinkedHashSet<>();

  /** Packs that are mostly live, and are worth compacting only when the disk is nearly full. */
  private final Set<Pack> dense = new LinkedHashSet<>();

  private @Nullable Pack active;
  private int lastNumber;
  private ByteBuffer buffer = ByteBuffer.allocate(0);

  PackSet(Disk disk, Function<String, DiskFile> files) {
    this.disk = disk;
    this.files = files;
  }

  /** Loads every pack into the index. If a chunk has two records, the later one wins. */
  synchronized void load(SealedIndex index) throws IOException {
    List<PackEntry> superseded = new ArrayList<>();
    for (String name : disk.list(Pack.DIRECTORY)) {
      Matcher matcher = FILE_NAME.matcher(name);
      if (!matcher.matches()) {
        continue;
      }
      lastNumber = HexFormat.fromHexDigits(matcher.group(1));
      if (name.endsWith(Pack.DATA)) {
        for (PackEntry entry : open(lastNumber).load()) {
          Optional.ofNullable(index.put(entry)).ifPresent(superseded::add);
        }
      } else if (!disk.exists(Pack.name(lastNumber, Pack.DATA))) {
        disk.delete(Pack.name(lastNumber, Pack.INDEX));
      }
    }
    flush();
    delete(superseded);
  }

  private Pack open(int number) throws IOException {
    Pack pack = new Pack(disk, files, number);
    packs.put(number, pack);
    unflushed.add(pack);
    return pack;
  }

  /** Returns the pack of an entry; fails if it has been compacted since the entry was looked up. */
  Pack packOf(PackEntry entry) throws IOException {
    Pack pack = packs.get(entry.pack());
    if (pack == null) {
      throw new IOException(Pack.name(entry.pack(), Pack.DATA) + " has been compacted");
    }
    return pack;
  }

  /** Appends all of the records or none. */
  synchronized List<PackEntry> append(List<PackRecord> records, boolean force) throws IOException {
    Pack pack = writablePack();
    unflushed.add(pack);
    List<PackEntry> entries = List.of();
    try {
      entries =
          pack.append(records, buffer(Math.toIntExact(Loops.sum(records, PackRecord::bytes))));
      if (force) {
        pack.forceRecords();
      }
      return entries;
    } catch (IOException e) {
      active = null;
      delete(entries);
      throw e;
    }
  }

  /** Makes a record durable. If its pack is gone, compaction has already moved and fsynced it. */
  synchronized void force(PackEntry entry) throws IOException {
    Pack pack = packs.get(entry.pack());
    if (pack != null) {
      pack.forceRecords();
    }
  }

  private Pack writablePack() throws IOException {
    Pack pack = active;
    if (pack == null
        || pack.isFailed()
        || pack.size() >= PACK_BYTES
        || pack.slots() >= PACK_SLOTS) {
      disk.createFolder(Pack.DIRECTORY);
      // Pack numbers may be reused after a restart, so the deletion of an old index file must be
      // durable first.
      disk.forceFolder(Pack.DIRECTORY);
      pack = open(lastNumber + 1);
      lastNumber++;
      active = pack;
    }
    return pack;
  }

  private ByteBuffer buffer(int bytes) {
    if (bytes > MAX_KEPT_BUFFER_BYTES) {
      return ByteBuffer.allocate(bytes);
    }
    if (buffer.capacity() < bytes) {
      buffer = ByteBuffer.allocate(bytes);
    }
    return buffer.clear();
  }

  /** Marks records as deleted; durable with the next flush, which also retries failed writes. */
  synchronized void delete(List<PackEntry> entries) {
    Set<Pack> changed = new LinkedHashSet<>();
    for (PackEntry entry : entries) {
      Pack pack = requireNonNull(packs.get(entry.pack()));
      pack.delete(entry);
      changed.add(pack);
    }
    unflushed.addAll(changed);
    for (Pack pack : changed) {
      try {
        pack.writeDeletions();
      } catch (IOException e) {
        LOG.debug("deletions are postponed pack={} error={}", pack.number, e.getMessage());
      }
    }
  }

  /** Flushes the packs that have changed, and records those that are worth compacting. */
  synchronized void flush() {
    for (Pack pack : List.copyOf(unflushed)) {
      try {
        pack.flush();
        unflushed.remove(pack);
      } catch (IOException e) {
        LOG.warn("pack cannot be flushed pack={} error={}", pack.number, e.getMessage());
      }
      long garbage = pack.garbageBytes();
      boolean sparse =
          garbage >= pack.size() / 4 && (pack != active || garbage >= MIN_GARBAGE_BYTES);
      if (pack.liveBytes() == 0) {
        remove(pack);
      } else if (sparse || pack.isFailed()) {
        markReclaimable(pack);
      } else if (garbage >= MIN_GARBAGE_BYTES) {
        dense.add(pack);
      }
    }
  }

  private void markReclaimable(Pack pack) {
    stopAppending(pack);
    dense.remove(pack);
    reclaimable.add(pack);
  }

  private void stopAppending(Pack pack) {
    if (pack == active) {
      active = null;
    }
  }

  private void remove(Pack pack) {
    stopAppending(pack);
    packs.remove(pack.number);
    unflushed.remove(pack);
    reclaimable.remove(pack);
    dense.remove(pack);
    try {
      pack.deleteFiles();
    } catch (IOException e) {
      LOG.warn(
          "empty pack stays until the next start pack={} error={}", pack.number, e.getMessage());
    }
  }

  /** Lists the records of the next pack to compact, and moves that pack to the end of the queue. */
  synchronized List<PackEntry> nextToCompact(boolean nearlyFull) throws IOException {
    if (reclaimable.isEmpty() && nearlyFull) {
      dense.stream()
          .max(Comparator.comparingLong(Pack::garbageBytes))
          .ifPresent(this::markReclaimable);
    }
    if (reclaimable.isEmpty()) {
      return List.of();
    }
    Pack pack = reclaimable.iterator().next();
    reclaimable.remove(pack);
    reclaimable.add(pack);
    return pack.scan(entry -> {});
  }

  /** Frees the space of the deleted records at the end of a pack that is being compacted. */
  synchronized void trim(int number) throws IOException {
    Pack pack = packs.get(number);
    if (pack != null) {
      pack.trim();
    }
  }

  /** Whether the packs hold enough data to justify reserving disk space for their compaction. */
  synchronized boolean needsReserve() {
    long bytes = 0;
    for (Pack pack : packs.values()) {
      bytes += pack.size();
      if (bytes >= MIN_GARBAGE_BYTES) {
        return true;
      }
    }
    return false;
  }

  synchronized void writeBackFailed() {
    unflushed.forEach(Pack::writeBackFailed);
  }

  synchronized void close() throws IOException {
    flush();
    for (Pack pack : packs.values()) {
      pack.close();
    }
  }
}
