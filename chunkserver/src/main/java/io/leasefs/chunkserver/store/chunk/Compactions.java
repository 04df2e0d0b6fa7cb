package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.common.edge.Scheduler;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Compacts a chunk's journal, and asks for that when it has grown. Used only by the queue's task.
 */
final class Compactions {
  /** The growth of a large journal after which compaction is requested again. */
  private static final long REQUEST_STEP_BYTES = 1 << 20;

  /** Enough for the master to log the next chunk, and for the stream to fill its pipeline again. */
  private static final long POSTPONE_NANOS = 100_000_000;

  private final ChunkFile file;
  private final Fsyncs fsyncs;
  private final QueueState state;
  private final Scheduler timers;
  private long requestedAt;
  private volatile boolean postponed;

  Compactions(ChunkFile file, Fsyncs fsyncs, QueueState state, Scheduler timers) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.state = state;
    this.timers = timers;
  }

  void compact(Snapshot snapshot, ByteBuffer scratch) throws IOException {
    if (!postponed && canWait(snapshot)) {
      postponed = true;
      var _ = timers.after(POSTPONE_NANOS, this::request);
      return;
    }
    file.syncDirectory();
    fsyncs.retire(file.compact(snapshot, scratch));
    postponed = false;
    fsyncs.dataUnforced = false;
    requestedAt = file.journal().end();
  }

  /**
   * Whether a stream has just filled the chunk, and none of it has been made durable. The writer
   * now waits for its next chunk, which the fsyncs of a compaction would delay. A chunk with
   * durable bytes must not wait: they can be read only with the seal that the master is about to
   * log.
   */
  private boolean canWait(Snapshot snapshot) {
    long capacity = file.header().spec().capacityBytes();
    return snapshot.seal().isPresent()
        && snapshot.lengthBytes() >= capacity - capacity / 16
        && file.journal().forcedBytes() == 0
        && !fsyncs.explicit.wasRequested();
  }

  /** Whether the compaction that makes a sealed chunk durable is still to come. Any thread. */
  boolean isPostponed() {
    return postponed;
  }

  void afterBatch() {
    if (file.journalIsLarge() && file.journal().end() > requestedAt + REQUEST_STEP_BYTES) {
      request();
    }
  }

  void whenIdle() {
    if (file.journal().end() > ChunkFile.SMALL_JOURNAL) {
      request();
    }
  }

  /** Asks the core for a snapshot, which arrives as a {@link Compact} action. */
  private void request() {
    if (state.isRunning()) {
      requestedAt = file.journal().end();
      state.report(new ReplicaEvent.CompactionWanted());
    }
  }
}
