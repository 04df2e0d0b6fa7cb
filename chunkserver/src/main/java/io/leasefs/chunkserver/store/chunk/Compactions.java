package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Compacts a chunk's journal, and asks for that when it has grown. Used only by the queue's task.
 */
final class Compactions {
  /** The growth of a large journal after which compaction is requested again. */
  private static final long REQUEST_STEP_BYTES = 1 << 20;

  private final ChunkFile file;
  private final Fsyncs fsyncs;
  private final QueueState state;
  private long requestedAt;

  Compactions(ChunkFile file, Fsyncs fsyncs, QueueState state) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.state = state;
  }

  void compact(Snapshot snapshot, ByteBuffer scratch) throws IOException {
    file.syncDirectory();
    fsyncs.retire(file.compact(snapshot, scratch));
    fsyncs.dataUnforced = false;
    requestedAt = file.journal().end();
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
