package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaAction.Compact;
import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Compacts a chunk's journal, and asks for that when it has grown. Used only by the queue's task.
 *
 * <p>The compaction after a seal also makes the chunk durable, at the cost of five fsyncs. In a
 * burst of seals, a chunk with a short journal instead waits for the disk's next flush, and keeps
 * its journal until it is packed.
 */
final class Compactions {
  /** The growth of a large journal after which compaction is requested again. */
  private static final long REQUEST_STEP_BYTES = 1 << 20;

  /** The progress of a seal that shares a flush. */
  private enum SharedSeal {
    NONE,
    WAITING,
    FLUSHING,
    FLUSHED
  }

  private final ChunkFile file;
  private final Fsyncs fsyncs;
  private final QueueState state;
  private long requestedAt;
  private volatile SharedSeal shared = SharedSeal.NONE;
  private long sealSerial;

  Compactions(ChunkFile file, Fsyncs fsyncs, QueueState state) {
    this.file = file;
    this.fsyncs = fsyncs;
    this.state = state;
  }

  void compact(Snapshot snapshot, ByteBuffer scratch) throws IOException {
    if (mayShareFlush(snapshot) && fsyncs.writeBack.sharesFlush()) {
      shared = SharedSeal.WAITING;
      sealSerial = snapshot.serial();
      fsyncs.dirty = true;
      fsyncs.writeBack.sealWaits();
      return;
    }
    file.syncDirectory();
    fsyncs.retire(file.compact(snapshot, scratch));
    fsyncs.dataUnforced = false;
    shared = SharedSeal.NONE;
    requestedAt = file.journal().end();
  }

  private boolean mayShareFlush(Snapshot snapshot) {
    return snapshot.seal().isPresent()
        && (shared == SharedSeal.NONE || snapshot.serial() > sealSerial)
        && file.journal().end() <= REQUEST_STEP_BYTES;
  }

  /** Whether the chunk is sealed but not durable yet. Any thread. */
  boolean sealAwaitsFlush() {
    SharedSeal now = shared;
    return now == SharedSeal.WAITING || now == SharedSeal.FLUSHING;
  }

  /** A flush makes the data file complete only if the overwrites have been written to it. */
  void flushBegins() {
    if (shared == SharedSeal.WAITING && !file.content().hasOverlays()) {
      shared = SharedSeal.FLUSHING;
    }
  }

  /**
   * Records that a shared seal is committed and its content durable, as its checkpoint would have.
   *
   * @return whether the journal was written
   */
  boolean flushEnded() throws IOException {
    if (shared != SharedSeal.FLUSHING || !state.isRunning()) {
      return false;
    }
    shared = SharedSeal.FLUSHED;
    if (!endsInSharedSeal()) {
      return false;
    }
    file.name(file.overwritten());
    fsyncs.dirty = true;
    return true;
  }

  private boolean endsInSharedSeal() {
    return shared != SharedSeal.NONE && file.lastSerial() == sealSerial;
  }

  void afterBatch() {
    if (file.journalIsLarge() && file.journal().end() > requestedAt + REQUEST_STEP_BYTES) {
      request();
    }
  }

  void whenIdle() {
    if (file.journal().end() > ChunkFile.SMALL_JOURNAL && !endsInSharedSeal()) {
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
