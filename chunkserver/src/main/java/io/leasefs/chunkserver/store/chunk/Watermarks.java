package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.store.chunk.ActionQueue.Extent;
import io.leasefs.chunkserver.store.journal.Journal;
import io.leasefs.common.edge.Scheduler;
import java.io.IOException;

/**
 * Advances the journal's watermark after an fsync: with the next batch, or alone after 20 ms. Used
 * only by the queue's task.
 */
final class Watermarks {
  private static final long DELAY_NANOS = 20_000_000;

  private final ChunkFile file;
  private final Fsyncs fsyncs;
  private final QueueState state;
  private final Scheduler timers;
  private long dataForced;

  /**
   * Counts journal truncations. Serials are reused after one, and an fsync that began before it
   * does not cover the new records.
   */
  private long cuts;

  private boolean due;
  private boolean timed;

  Watermarks(ChunkFile file, Fsyncs fsyncs, QueueState state, Scheduler timers) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.state = state;
    this.timers = timers;
    this.dataForced = file.journal().watermark().dataSerial();
  }

  /** Returns what an fsync of the journal, and perhaps of the data file, would cover from now. */
  Extent extent(boolean withData) {
    Journal journal = file.journal();
    return new Extent(journal, journal.end(), withData ? file.lastSerial() : dataForced, cuts);
  }

  void cut(long serial) {
    dataForced = Math.min(dataForced, serial);
    cuts++;
  }

  void forced(Extent extent) {
    Journal journal = file.journal();
    if (extent.journal() != journal || !state.isRunning()) {
      return; // A journal that was compacted meanwhile has its own watermark.
    }
    journal.forced(extent.journalBytes());
    if (extent.cuts() == cuts) {
      dataForced = Math.max(dataForced, extent.dataSerial());
    }
    due =
        journal.forcedBytes() > journal.watermark().journalBytes()
            || dataForced > journal.watermark().dataSerial();
  }

  /** Writes and fsyncs the watermark soon, unless a batch has written it by then. */
  void schedule() {
    if (due && !timed) {
      timed = true;
      var _ = timers.after(DELAY_NANOS, () -> state.runOrFail(this::writeAlone));
    }
  }

  private void writeAlone() throws IOException {
    timed = false;
    if (due && state.isRunning()) {
      writeIfDue();
      fsyncs.force(file.journal().file(), () -> {});
    }
  }

  void writeIfDue() throws IOException {
    if (due) {
      write(file.journal().watermark().promised());
    }
  }

  /**
   * Copies a promise into the watermark, to be fsynced with its record. That record is above the
   * watermark at first, where recovery discards it if it or an earlier record is corrupt.
   */
  void promise(long version) throws IOException {
    if (version > Math.max(1, file.journal().watermark().promised())) {
      write(version);
    }
  }

  private void write(long promised) throws IOException {
    due = false;
    Journal journal = file.journal();
    journal.writeWatermark(journal.forcedBytes(), dataForced, promised);
  }
}
