package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.store.journal.ChunkContent;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.chunkserver.store.journal.JournalRecord.Applied;
import io.leasefs.common.edge.Scheduler;
import java.io.IOException;

/**
 * Applies committed overwrites to the data file, which takes two fsyncs. Until then they are read
 * from the journal, and no action waits for them. The first overwrite after a pause is applied at
 * once; later ones are batched for up to a second. A seal, promise or cut ends the batching, so
 * that a chunk that no longer changes has a complete data file. Used only by the queue's task.
 */
public final class Overwrites {
  /** The longest time between two applications of batched overwrites. */
  public static final long BATCH_NANOS = 1_000_000_000L;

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
  private final Scheduler timers;
  private boolean applying;

  /** Whether overwrites were applied recently, so that new ones are batched. A timer clears it. */
  private boolean batching;

  /**
   * Whether the last record was a write that did not seal the chunk, so that more overwrites may
   * follow.
   */
  private boolean moreExpected;

  Overwrites(ChunkFile file, Fsyncs fsyncs, QueueState state, Scheduler timers) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.state = state;
    this.timers = timers;
  }

  void expectMore(boolean expected) {
    moreExpected = expected;
  }

  void applyIfDue() throws IOException {
    ChunkContent content = file.content();
    boolean canWait =
        batching
            && moreExpected
            && content.overlayCount() < BATCH_COUNT
            && content.overlayBytes() < BATCH_BYTES;
    if (content.overlayCount() == 0 || canWait || applying || !state.isRunning()) {
      return;
    }
    if (!batching) {
      batching = true;
      var _ = timers.after(BATCH_NANOS, this::endBatch);
    }
    beginApplying();
  }

  private void endBatch() {
    batching = false;
    state.runOrFail(this::applyIfDue);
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
    if (fsyncs.dataUnforced || fsyncs.dataForces > 0) {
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
    file.applyOverlays(newest);
    fsyncs.dataChanged();
    applyIfDue();
  }
}
