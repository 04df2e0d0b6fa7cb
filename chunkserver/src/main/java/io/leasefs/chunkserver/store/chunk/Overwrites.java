package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalRecord.Applied;
import java.io.IOException;

/**
 * Applies committed overwrites to the data file. Until then they are read from the journal, and no
 * action waits for them. They normally wait for the disk's next background flush, so that they need
 * no fsync of their own. A seal, promise or cut ends that wait, so that a chunk that no longer
 * changes has a complete data file. Used only by the queue's task.
 */
public final class Overwrites {
  /**
   * Once this many overwrites are waiting, they are applied early, because every read scans them.
   */
  public static final int BATCH_COUNT = 1024;

  /**
   * Once overwrites of this many bytes are waiting, they are applied early, because applying them
   * blocks the queue.
   */
  public static final long BATCH_BYTES = 4 << 20;

  private final ChunkFile file;
  private final Fsyncs fsyncs;
  private final QueueState state;

  private boolean applying;

  /** The newest overwrite whose {@link Applied} record the running flush covers; 0 if none. */
  private long flushing;

  /**
   * Whether the last record was a write that did not seal the chunk, so that more overwrites may
   * follow.
   */
  private boolean moreExpected;

  Overwrites(ChunkFile file, Fsyncs fsyncs, QueueState state) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.state = state;
  }

  void expectMore(boolean expected) {
    moreExpected = expected;
  }

  void applyIfDue() throws IOException {
    ChunkContent content = file.content();
    boolean canWait =
        moreExpected
            && content.overlayCount() < BATCH_COUNT
            && content.overlayBytes() < BATCH_BYTES;
    if (!hasWork()) {
      return;
    }
    if (canWait) {
      fsyncs.dirty = true;
    } else {
      beginApplying();
    }
  }

  private boolean hasWork() {
    return file.content().overlayCount() > 0 && !applying && state.isRunning();
  }

  /** Lets the flush take the place of the journal's fsync, unless appends must be fsynced first. */
  void flushBegins() throws IOException {
    flushing = 0;
    if (!hasWork()) {
      return;
    }
    if (hasUnforcedAppends()) {
      beginApplying();
    } else {
      file.syncDirectory();
      file.name(file.overwritten());
      flushing = file.newestOverlay();
    }
  }

  void flushEnded() throws IOException {
    if (flushing > 0 && state.isRunning()) {
      writeToDataFile(flushing);
    }
  }

  private boolean hasUnforcedAppends() {
    return fsyncs.dataUnforced || fsyncs.dataForces > 0;
  }

  /**
   * Starts moving committed overwrites from the journal to the data file, in the three steps that
   * {@link ChunkFile#overwritten} describes.
   */
  private void beginApplying() throws IOException {
    applying = true;
    file.syncDirectory();
    Journal journal = file.journal();
    Applied overwritten = file.overwritten();
    long newest = file.newestOverlay();
    if (hasUnforcedAppends()) {
      // dataUnforced stays set, so a synced write still waits for an fsync of its own.
      fsyncs.force(file.data(), () -> name(journal, overwritten, newest));
    } else {
      name(journal, overwritten, newest);
    }
  }

  private void name(Journal journal, Applied overwritten, long newest) throws IOException {
    // If the journal has been replaced meanwhile, that compaction has already applied the
    // overwrites.
    if (file.journal() == journal) {
      file.name(overwritten);
    }
    fsyncs.force(file.journal().file(), () -> apply(newest));
  }

  private void apply(long newest) throws IOException {
    applying = false;
    writeToDataFile(newest);
    applyIfDue();
  }

  /** Recovery redoes these writes from the journal, so no sync has to wait for them. */
  private void writeToDataFile(long newest) throws IOException {
    file.applyOverlays(newest);
    fsyncs.dirty = true;
  }
}
