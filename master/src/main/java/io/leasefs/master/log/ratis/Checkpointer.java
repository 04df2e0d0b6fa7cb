package io.leasefs.master.log.ratis;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a background checkpoint between two entries, on request or when enough log has
 * accumulated. Thread-safe.
 *
 * <p>The interval grows with the size of the last checkpoint. That keeps the checkpoint cost per
 * operation constant, and the replay time proportional to the time it takes to load the checkpoint.
 */
final class Checkpointer {
  private static final Logger logger = LoggerFactory.getLogger(Checkpointer.class);
  private static final long INTERVAL_LOG_BYTES = 16 << 20;
  private static final double CHECKPOINT_BYTES_PER_INTERVAL = 32 << 20;

  /** Deletes the log segments that a checkpoint at this index covers. */
  interface LogPurger {
    void purge(long index) throws IOException;
  }

  private final ReplicatedState state;
  private final CheckpointStore store;
  private final long intervalOrdinals;
  private final LogPurger log;

  /**
   * The position of the state. Null while the state changes, and permanently if a change failed.
   */
  private @Nullable TermIndex position;

  private @Nullable Thread writer;
  private @Nullable CompletableFuture<CheckpointFile> requested;
  private long intervalStart;
  private long logBytes;
  private boolean closed;

  Checkpointer(ReplicatedState state, CheckpointStore store, long intervalOrdinals, LogPurger log) {
    this.state = state;
    this.store = store;
    this.intervalOrdinals = intervalOrdinals;
    this.log = log;
  }

  /** No checkpoint starts until the next call of {@link #loaded} or {@link #applied}. */
  synchronized void beginUpdate() {
    position = null;
  }

  /** Like {@link #beginUpdate}, and waits until no checkpoint refers to the present state. */
  void beginReplacement() {
    Thread running;
    synchronized (this) {
      beginUpdate();
      running = writer;
    }
    if (running != null) {
      Uninterruptibles.joinUninterruptibly(running);
    }
  }

  synchronized void loaded(TermIndex checkpoint) {
    position = checkpoint;
    startInterval();
    startIfWanted(/* due= */ false);
  }

  synchronized void applied(TermIndex entry, int entryBytes) {
    position = entry;
    logBytes += entryBytes;
    double intervals =
        Math.max(
            (double) (state.lastApplied() - intervalStart) / intervalOrdinals,
            (double) logBytes / INTERVAL_LOG_BYTES);
    startIfWanted(intervals >= Math.max(1, store.latestBytes() / CHECKPOINT_BYTES_PER_INTERVAL));
  }

  /**
   * Requests a checkpoint that starts after this call. It needs no new entry, because a leader may
   * have no quorum until a follower has received the checkpoint.
   */
  synchronized CompletableFuture<CheckpointFile> request() {
    if (closed) {
      return CompletableFuture.failedFuture(MasterGroup.notLeader());
    }
    if (requested == null) {
      requested = new CompletableFuture<>();
    }
    CompletableFuture<CheckpointFile> written = requested;
    startIfWanted(/* due= */ false);
    return written;
  }

  /** Waits for the checkpoint in progress and starts no other in the background. */
  void close() {
    Thread running;
    synchronized (this) {
      closed = true;
      running = writer;
      if (requested != null) {
        requested.completeExceptionally(MasterGroup.notLeader());
      }
    }
    if (running != null) {
      Uninterruptibles.joinUninterruptibly(running);
    }
  }

  /** After {@link #close}, writes a checkpoint on this thread unless the latest one is current. */
  synchronized void writeFinal() {
    if (position != null && position.getIndex() > store.latestIndex()) {
      write(state.snapshot(), position, new CompletableFuture<>());
    }
  }

  private void startInterval() {
    intervalStart = state.lastApplied();
    logBytes = 0;
  }

  private void startIfWanted(boolean due) {
    TermIndex at = position;
    if (at == null || closed || writer != null || (!due && requested == null)) {
      return;
    }
    startInterval();
    ReplicatedState.Snapshot snapshot = state.snapshot();
    CompletableFuture<CheckpointFile> written =
        Objects.requireNonNullElseGet(requested, CompletableFuture::new);
    requested = null;
    writer =
        Thread.ofPlatform()
            .name("checkpoint")
            .daemon()
            .start(() -> {
              try {
                write(snapshot, at, written);
              } finally {
                writerFinished();
              }
            });
  }

  private synchronized void writerFinished() {
    writer = null;
    startIfWanted(/* due= */ false);
  }

  private void write(
      ReplicatedState.Snapshot snapshot, TermIndex at, CompletableFuture<CheckpointFile> written) {
    try (snapshot) {
      CheckpointFile file = store.write(snapshot, at);
      log.purge(store.oldestIndex());
      written.complete(file);
    } catch (IOException | RuntimeException e) {
      written.completeExceptionally(
          new LeaseFsException(ErrorCode.INTERNAL, "cannot write a checkpoint: " + e, null, e));
      logger.error(
          "checkpoint failed; the log is kept until a later one succeeds index={}",
          at.getIndex(),
          e);
    }
  }
}
