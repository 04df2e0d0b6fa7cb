package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.erasure.Decoding;
import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.DiskId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Queues the master's copy commands, and runs each as a {@link CopyTask}. Thread-safe. */
public final class ChunkCopier {
  private static final Logger logger = LoggerFactory.getLogger(ChunkCopier.class);

  /** Further commands are dropped; the master repeats them. */
  private static final int MAX_JOBS = 4096;

  private static final int MAX_RUNNING_LARGE = 2;

  /** Small chunks are copied many at a time, so that they share fsyncs. */
  private static final int MAX_RUNNING_PACKED = 64;

  /** Writers wait for copies on write, so these have their own queue and no rate limit. */
  private static final int MAX_RUNNING_ON_WRITE = 8;

  /** The master withdraws a command by no longer repeating it. */
  private static final int WITHDRAWN_SECONDS = 120;

  /**
   * What copies are made with.
   *
   * @param servers connects to peers, and to this server for a copy on write
   * @param executors supplies the serial executor of a chunk, whose tasks may block on the disk
   */
  public record Dependencies(
      PeerConnector servers,
      Decoding decoding,
      CopyTarget.Factory targets,
      Function<ChunkHandle, Executor> executors,
      CopyThrottle throttle,
      Clock clock) {}

  private final Dependencies with;

  // Guarded by this.
  private final Map<ChunkHandle, CopyJob> jobs = new LinkedHashMap<>();
  private final CopyQueue packed = new CopyQueue(MAX_RUNNING_PACKED);
  private final CopyQueue large = new CopyQueue(MAX_RUNNING_LARGE);
  private final CopyQueue parity = new CopyQueue(MAX_RUNNING_LARGE); // no repair waits for it
  private final CopyQueue onWrite = new CopyQueue(MAX_RUNNING_ON_WRITE);
  private final CopyPauses pauses = new CopyPauses(CopyPauses.MAX_NANOS);

  public ChunkCopier(Dependencies with) {
    this.with = with;
  }

  /**
   * Queues a copy, or updates it if it is known. One that has failed recently is ignored, with
   * exponential backoff.
   */
  public synchronized void copy(CopyCommand command) {
    CopyJob known = jobs.get(command.chunk());
    if (known != null) {
      repeated(known, command);
    } else if (jobs.size() < MAX_JOBS
        && pauses.mayBegin(command.chunk(), command.learner().replica(), with.clock.nanos())) {
      CopyJob job = new CopyJob(command);
      jobs.put(command.chunk(), job);
      queueOf(command).add(job);
      startNext(queueOf(command));
    }
  }

  /**
   * The chunks whose copy makes progress. A call to a source fails once nothing arrives, so this
   * holds for every copy that has not failed.
   */
  public synchronized List<ChunkHandle> progressing() {
    List<ChunkHandle> chunks = new ArrayList<>();
    jobs.forEach((chunk, job) -> {
      if (!job.cancelled
          && pauses.isProgress(chunk, job.command.learner().replica(), job.lengthBytes)) {
        chunks.add(chunk);
      }
    });
    return chunks;
  }

  /** Ends the copies that were withdrawn. To be called every second while a leader answers. */
  public synchronized void tick() {
    for (CopyJob job : List.copyOf(jobs.values())) {
      if (++job.unconfirmedSeconds == WITHDRAWN_SECONDS) {
        cancel(job);
      }
    }
  }

  /** Cancels the copies to a hanging disk, and lets others run without waiting for their end. */
  public synchronized void abandon(DiskId disk) {
    List<CopyJob> hanging =
        jobs.values().stream().filter(job -> job.command.learner().disk().equals(disk)).toList();
    hanging.forEach(this::cancel);
    for (CopyJob job : hanging) {
      with.throttle.endStep(job, 0);
      queueOf(job.command).finished(job);
      startNext(queueOf(job.command));
    }
  }

  private void repeated(CopyJob job, CopyCommand command) {
    CopyCommand before = job.command;
    if (command.learner().replica().value() < before.learner().replica().value()) {
      return;
    }
    if (!command.learner().equals(before.learner()) || !command.seal().equals(before.seal())) {
      cancel(job);
      return;
    }
    job.command = command;
    job.unconfirmedSeconds = 0;
    if (command.priority() != before.priority()) {
      with.throttle.dispatch();
      startNext(queueOf(command));
    }
  }

  /** A running copy ends before its next step. */
  private void cancel(CopyJob job) {
    job.cancelled = true;
    if (queueOf(job.command).withdraw(job)) {
      jobs.remove(job.command.chunk());
    }
    with.throttle.dispatch();
  }

  private CopyQueue queueOf(CopyCommand command) {
    if (command.original().isPresent()) {
      return onWrite;
    }
    if (command.rebuild().filter(Erasure.Rebuild::encodes).isPresent()) {
      return parity;
    }
    return CopyTarget.isPacked(command) ? packed : large;
  }

  private void startNext(CopyQueue queue) {
    for (CopyJob job = queue.start(); job != null; job = queue.start()) {
      run(job, queue);
    }
  }

  private void run(CopyJob job, CopyQueue queue) {
    CopyCommand command = job.command;
    CopyTask task = new CopyTask(with, job);
    var _ =
        task.result.whenComplete((_, failure) -> {
          if (failure != null) {
            logFailure(command, failure);
          }
          ended(job, queue, failure != null);
        });
    task.begin();
  }

  private synchronized void ended(CopyJob job, CopyQueue queue, boolean failed) {
    ChunkHandle chunk = job.command.chunk();
    if (failed && !job.cancelled) {
      pauses.failed(chunk, job.command.learner().replica(), job.lengthBytes, with.clock.nanos());
    } else {
      pauses.done(chunk);
    }
    jobs.remove(chunk);
    queue.finished(job);
    startNext(queue);
  }

  private static void logFailure(CopyCommand command, Throwable cause) {
    logger
        .atLevel(StripeDecoder.hasCode(cause, ErrorCode.ALREADY_EXISTS) ? Level.DEBUG : Level.WARN)
        .log(
            "copy failed chunk={} source={} reason=\"{}\"",
            command.chunk(),
            command.source().server(),
            Causes.describe(cause));
  }
}
