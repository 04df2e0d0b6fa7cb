package io.leasefs.chunkserver.pack;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims space by moving the live records out of packs that are at least a quarter garbage. It
 * works in small steps so that writes are served in between. One thread at a time.
 */
final class PackCompactor {
  private static final Logger LOG = LoggerFactory.getLogger(PackCompactor.class);

  private static final int STEP_BYTES = 1 << 20;
  private static final long RETRY_NANOS = 10_000_000_000L;

  private final PackSet packs;
  private final SealedIndex index;
  private final ArrayDeque<PackEntry> remaining = new ArrayDeque<>();
  private long pausedUntil = Long.MIN_VALUE;

  PackCompactor(PackSet packs, SealedIndex index) {
    this.packs = packs;
    this.index = index;
  }

  /** Moves some records, and returns whether the current pack has more. */
  boolean step(long now) {
    if (now < pausedUntil) {
      return false;
    }
    try {
      if (remaining.isEmpty()) {
        remaining.addAll(packs.nextToCompact());
      }
      moveSome();
      return !remaining.isEmpty();
    } catch (IOException e) {
      LOG.warn("pack compaction is postponed error={}", e.getMessage());
      pausedUntil = now + RETRY_NANOS;
      return false;
    }
  }

  private void moveSome() throws IOException {
    List<PackEntry> originals = new ArrayList<>();
    List<PackRecord> records = new ArrayList<>();
    for (long bytes = 0; bytes < STEP_BYTES && !remaining.isEmpty(); ) {
      PackEntry entry = remaining.remove();
      if (entry.equals(index.get(entry.handle()))) {
        records.add(packs.packOf(entry).readRecord(entry));
        originals.add(entry);
        bytes += entry.recordBytes();
      }
    }
    if (records.isEmpty()) {
      return;
    }
    List<PackEntry> moved = packs.append(records, true);
    List<PackEntry> obsolete = new ArrayList<>();
    for (int i = 0; i < moved.size(); i++) {
      // A replica that was deleted or reopened meanwhile must not come back.
      obsolete.add(index.replace(originals.get(i), moved.get(i)) ? originals.get(i) : moved.get(i));
    }
    packs.delete(obsolete);
  }
}
