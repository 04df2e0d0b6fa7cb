package io.leasefs.chunkserver.pack;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFullException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.server.disk.Errno;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims space by moving the live records out of packs that are at least a quarter garbage. It
 * works in small steps so that writes are served in between. Not thread-safe.
 *
 * <p>On a nearly full disk it also compacts packs with less garbage, and truncates the old pack
 * after each step. Records move from the end of the pack, so compaction needs no more free space
 * than one step takes. On a full disk that space comes from the {@link CompactionReserve}.
 */
final class PackCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(PackCompactor.class);

  private static final int STEP_BYTES = 1 << 20;
  private static final long RETRY_NANOS = 10_000_000_000L;

  /**
   * Below this much free space, compaction is more aggressive. It is one pack's size above the
   * level at which a disk accepts no new chunks.
   */
  private static final long NEARLY_FULL_BYTES = 128 << 20;

  private final Disk disk;
  private final PackSet packs;
  private final SealedIndex index;
  private final CompactionReserve reserve;
  private final ArrayDeque<PackEntry> remaining = new ArrayDeque<>();
  private final AtomicLong compactions = new AtomicLong();
  private long pausedUntil = Long.MIN_VALUE;

  /** Set when a write finds no space, as under a quota, and cleared when the pack is finished. */
  private boolean outOfSpace;

  /**
   * Whether a record of the current pack could not be read. It stays there until it is repaired.
   */
  private boolean skippedRecord;

  private volatile BiConsumer<ChunkHandle, String> badSectors = (_, _) -> {};

  PackCompactor(Disk disk, PackSet packs, SealedIndex index) {
    this.disk = disk;
    this.packs = packs;
    this.index = index;
    this.reserve = new CompactionReserve(disk);
  }

  /** The number of packs compacted. May be called from any thread. */
  long compactions() {
    return compactions.get();
  }

  void onBadSector(BiConsumer<ChunkHandle, String> listener) {
    badSectors = listener;
  }

  /** Moves some records, and returns whether the current pack has more. */
  boolean step(long now) {
    if (skippedRecord && remaining.isEmpty()) {
      skippedRecord = false;
      pausedUntil = now + RETRY_NANOS;
    }
    if (now < pausedUntil) {
      return false;
    }
    if (!outOfSpace && packs.needsReserve()) {
      reserve.keep(now);
    }
    try {
      try {
        return advance();
      } catch (DiskFullException e) {
        outOfSpace = true;
        if (!reserve.release()) {
          throw e;
        }
        return advance();
      }
    } catch (IOException e) {
      LOG.warn("pack compaction is postponed error={}", e.getMessage());
      remaining.clear();
      pausedUntil = now + RETRY_NANOS;
      return false;
    }
  }

  private boolean advance() throws IOException {
    boolean nearlyFull = disk.freeBytes() < NEARLY_FULL_BYTES;
    if (remaining.isEmpty()) {
      remaining.addAll(packs.nextToCompact(nearlyFull));
    }
    if (!remaining.isEmpty()) {
      if (nearlyFull || outOfSpace) {
        packs.trim(remaining.getLast().pack());
      }
      moveSome();
      compactions.addAndGet(remaining.isEmpty() && !skippedRecord ? 1 : 0);
    }
    outOfSpace &= !remaining.isEmpty();
    return !remaining.isEmpty();
  }

  /** Moves a batch from the end of the remaining records. After a failure they all remain. */
  private void moveSome() throws IOException {
    List<PackEntry> last = new ArrayList<>();
    Iterator<PackEntry> backwards = remaining.descendingIterator();
    for (long bytes = 0; bytes < STEP_BYTES && backwards.hasNext(); ) {
      last.add(backwards.next());
      bytes += last.getLast().recordBytes();
    }
    move(last.reversed().stream().flatMap(one -> current(one).stream()).toList());
    last.forEach(_ -> remaining.removeLast());
  }

  /** The entry of a record that is still in use. Unlike a scanned one, it has its origin. */
  private Optional<PackEntry> current(PackEntry scanned) {
    return Optional.ofNullable(index.get(scanned.handle()))
        .filter(entry -> entry.equals(scanned.withOrigin(entry.summary().spec().origin())));
  }

  private void move(List<PackEntry> live) throws IOException {
    List<PackEntry> originals = new ArrayList<>();
    List<PackRecord> records = new ArrayList<>();
    for (PackEntry entry : live) {
      try {
        records.add(packs.packOf(entry).readRecord(entry));
        originals.add(entry);
      } catch (IOException e) {
        if (!Errno.EIO.caused(e)) {
          throw e;
        }
        skippedRecord = true;
        badSectors.accept(entry.handle(), String.valueOf(e.getMessage()));
      }
    }
    if (records.isEmpty()) {
      return;
    }
    List<PackEntry> moved = packs.append(records, /* force= */ true);
    List<PackEntry> obsolete = new ArrayList<>();
    for (int i = 0; i < moved.size(); i++) {
      // A replica that was deleted or reopened meanwhile must not be revived.
      obsolete.add(index.replace(originals.get(i), moved.get(i)) ? originals.get(i) : moved.get(i));
    }
    packs.delete(obsolete);
  }
}
