package io.leasefs.master.log.ratis;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.master.replicated.ReplicatedState;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a background checkpoint whenever enough log has accumulated. Called on the thread that
 * applies entries, between two entries.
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
  private @Nullable Thread writer;
  private long intervalStart;
  private long logBytes;
  private final AtomicReference<@Nullable CompletableFuture<TermIndex>> requested =
      new AtomicReference<>();

  Checkpointer(ReplicatedState state, CheckpointStore store, long intervalOrdinals, LogPurger log) {
    this.state = state;
    this.store = store;
    this.intervalOrdinals = intervalOrdinals;
    this.log = log;
  }

  /** Counts from the current state. */
  void startInterval() {
    intervalStart = state.lastApplied();
    logBytes = 0;
  }

  void applied(TermIndex position, int entryBytes) {
    logBytes += entryBytes;
    double intervals =
        Math.max(
            (double) (state.lastApplied() - intervalStart) / intervalOrdinals,
            (double) logBytes / INTERVAL_LOG_BYTES);
    boolean due = intervals >= Math.max(1, store.latestBytes() / CHECKPOINT_BYTES_PER_INTERVAL);
    if ((due || requested.get() != null) && (writer == null || !writer.isAlive())) {
      startInterval();
      ReplicatedState.Snapshot snapshot = state.snapshot();
      CompletableFuture<TermIndex> written =
          Objects.requireNonNullElseGet(requested.getAndSet(null), CompletableFuture::new);
      writer =
          Thread.ofPlatform()
              .name("checkpoint")
              .daemon()
              .start(() -> write(snapshot, position, written));
    }
  }

  /** Requests a checkpoint after the next entry at which none is in progress. Any thread. */
  CompletableFuture<TermIndex> request() {
    CompletableFuture<TermIndex> fresh = new CompletableFuture<>();
    return Objects.requireNonNullElse(requested.compareAndExchange(null, fresh), fresh);
  }

  /** Waits for the checkpoint in progress, if any. */
  void await() {
    if (writer != null) {
      Uninterruptibles.joinUninterruptibly(writer);
    }
  }

  /** Writes a checkpoint on this thread, unless the latest one is current. */
  void writeNow(TermIndex position) {
    await();
    if (position.getIndex() > store.latestIndex()) {
      write(state.snapshot(), position, new CompletableFuture<>());
    }
  }

  private void write(
      ReplicatedState.Snapshot snapshot, TermIndex position, CompletableFuture<TermIndex> written) {
    try (snapshot) {
      store.write(snapshot, position);
      log.purge(position.getIndex());
      written.complete(position);
    } catch (IOException | RuntimeException e) {
      written.completeExceptionally(
          new LeaseFsException(ErrorCode.INTERNAL, "cannot write a checkpoint: " + e, null, e));
      logger.error(
          "checkpoint failed; the log is kept until a later one succeeds index={}",
          position.getIndex(),
          e);
    }
  }
}
