package io.leasefs.chunkserver.store.chunk;

import io.leasefs.chunkserver.replica.ReplicaEvent;
import io.leasefs.chunkserver.store.directory.DiskCall;
import io.leasefs.common.edge.TransientDiskException;
import io.leasefs.common.model.ChunkHandle;
import java.io.IOException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Whether an {@link ActionQueue} is running, and if not, why. The first error halts it: it reports
 * {@link ReplicaEvent.DiskFailed}, retries nothing and drops all later actions. Unless the error
 * was transient, it also has the replica marked as failed, so that a restart does not trust it.
 *
 * <p>Any thread may read the state or call {@link #stop}; the rest is for the queue's task.
 */
final class QueueState {
  private static final Logger LOG = LoggerFactory.getLogger(QueueState.class);

  private enum Phase {
    RUNNING,
    /** Halted by a transient error, such as a full disk. The files are as after a process crash. */
    OUT_OF_SPACE,
    /** Halted on purpose, with everything durable, so that the replica can be opened again. */
    RENEWED,
    FAILED
  }

  private final ChunkHandle chunk;
  private final Runnable distrust;
  private Consumer<ReplicaEvent> events = event -> {};
  private volatile Phase phase;
  private volatile boolean stopped;

  QueueState(ChunkHandle chunk, boolean damaged, Runnable distrust) {
    this.chunk = chunk;
    this.distrust = distrust;
    this.phase = damaged ? Phase.FAILED : Phase.RUNNING;
  }

  void setReceiver(Consumer<ReplicaEvent> receiver) {
    events = receiver;
  }

  void report(ReplicaEvent event) {
    events.accept(event);
  }

  boolean isRunning() {
    return phase == Phase.RUNNING && !stopped;
  }

  boolean isOutOfSpace() {
    return phase == Phase.OUT_OF_SPACE;
  }

  /** Whether the queue has halted with files that recovery can open. */
  boolean isRecoverable() {
    Phase now = phase;
    return now == Phase.OUT_OF_SPACE || now == Phase.RENEWED;
  }

  boolean isStopped() {
    return stopped;
  }

  /** Halts the queue silently, because the chunk is being deleted. */
  void stop() {
    stopped = true;
  }

  void recoveryRanOutOfSpace() {
    phase = Phase.OUT_OF_SPACE;
  }

  void renewed() {
    phase = Phase.RENEWED;
  }

  void runOrFail(DiskCall step) {
    try {
      step.run();
    } catch (IOException | RuntimeException e) {
      fail(e);
    }
  }

  void fail(Exception cause) {
    boolean temporary = cause instanceof TransientDiskException;
    if (!isRunning()) {
      if (isRecoverable() && !temporary) {
        phase = Phase.FAILED;
        distrust.run();
      }
      return;
    }
    phase = temporary ? Phase.OUT_OF_SPACE : Phase.FAILED;
    String reason = String.valueOf(cause.getMessage());
    // Only a bug needs a stack trace.
    LOG.error(
        "chunk failed chunk={} error={}",
        chunk,
        reason,
        cause instanceof IOException ? null : cause);
    if (!temporary) {
      distrust.run();
    }
    report(new ReplicaEvent.DiskFailed(reason, temporary));
  }
}
