package io.leasefs.chunkserver.copy;

import static java.util.Objects.requireNonNull;

import io.leasefs.chunkserver.erasure.StripeDecoder;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.journal.SnapshotCodec;
import io.leasefs.common.api.ChunkApi.CopyEnd;
import io.leasefs.common.api.ChunkApi.CopyRequest;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Makes one copy, in steps that the {@link CopyThrottle} admits. A copy of a sealed chunk is pulled
 * in ranges and verified against the logged length and checksum, and is then a complete replica. An
 * open chunk is pulled repeatedly, each time from where the previous pull ended, until a pull
 * transfers at most {@value #NEAR_BYTES} bytes. The replica is then a learner, and receives the
 * rest in the next version's recovery (protocol, section 4). It has to outrun its writers, so all
 * its pulls are one step.
 *
 * <p>A copy on write goes the same way, from a replica of a shared chunk, usually the local one, to
 * a new handle (protocol, section 13). The copy of a hole needs no source. A member of a stripe is
 * computed by a {@link MemberBuilder}.
 *
 * <p>Runs on the chunk's executor.
 */
final class CopyTask {
  private static final Logger logger = LoggerFactory.getLogger(CopyTask.class);

  /** A copy of an open chunk has caught up once a pull transfers no more than this. */
  static final long NEAR_BYTES = 4L << 20;

  /** The maximum number of pulls for one command. The master repeats a command that fails. */
  private static final int MAX_PULLS = 64;

  private static final long RETRY_NANOS = 200_000_000;

  /** Fails with the reason why the copy was given up. */
  final CompletableFuture<Void> result = new CompletableFuture<>();

  private final ChunkCopier.Dependencies with;
  private final CopyJob job;
  private final CopyCommand command;
  private final Executor executor;
  private @Nullable CopyTarget install;
  private long serial;
  private int pulls;
  private long stepBytes;

  CopyTask(ChunkCopier.Dependencies with, CopyJob job) {
    this.with = with;
    this.job = job;
    this.command = job.command;
    this.executor = with.executors().apply(command.chunk());
  }

  void begin() {
    executor.execute(() -> {
      try {
        CopyTarget target = with.targets().begin(command);
        install = target;
        if (command.original().filter(ChunkHandle::isHole).isPresent()) {
          fill(target, command.seal().orElseThrow());
        } else if (command.rebuild().isPresent()) {
          rebuild(
              target,
              new MemberBuilder(
                  with.decoding(), command.rebuild().get(), target, executor, job::isUrgent));
        } else {
          pulls++;
          pullNext(target);
        }
      } catch (IOException | LeaseFsException e) {
        giveUp(e);
      }
    });
  }

  private void fill(CopyTarget target, ChunkSeal seal) throws IOException {
    target.writeZeros(seal.lengthBytes());
    finishSealed(target, WholeChunk.snapshot(seal.serial(), command.version(), seal), seal);
  }

  /** Ends the current step, and runs the next one in its turn. */
  private void nextStep(long maxBytes, LongConsumer step) {
    endStep();
    with.throttle().await(job, maxBytes, bytes -> executor.execute(() -> runStep(step, bytes)));
  }

  private void runStep(LongConsumer step, long bytes) {
    try {
      if (job.cancelled) {
        throw new LeaseFsException(ErrorCode.STALE_VERSION, "the master has withdrawn the copy");
      }
      step.accept(bytes);
    } catch (LeaseFsException e) {
      giveUp(e);
    }
  }

  private void endStep() {
    with.throttle().endStep(job, stepBytes);
    stepBytes = 0;
  }

  private void rebuild(CopyTarget target, MemberBuilder builder) {
    nextStep(
        Math.min(builder.remainingBytes(), StripeDecoder.SLICE_BYTES),
        bytes -> {
          var _ =
              builder
                  .write(bytes)
                  .whenCompleteAsync((_, failure) -> decoded(target, builder, failure), executor);
        });
  }

  private void decoded(CopyTarget target, MemberBuilder builder, @Nullable Throwable failure) {
    stepBytes += target.length() - job.lengthBytes;
    job.lengthBytes = target.length();
    if (failure != null) {
      giveUp(failure);
    } else if (builder.remainingBytes() > 0) {
      rebuild(target, builder);
    } else {
      var _ =
          builder
              .finish(command.version())
              .whenCompleteAsync((state, thrown) -> rebuilt(target, state, thrown), executor);
    }
  }

  private void rebuilt(CopyTarget target, @Nullable Snapshot state, @Nullable Throwable failure) {
    try {
      if (state == null) {
        giveUp(failure);
      } else {
        finish(target, state);
      }
    } catch (IOException | LeaseFsException e) {
      giveUp(e);
    }
  }

  private void pullNext(CopyTarget target) {
    long length = command.seal().map(ChunkSeal::lengthBytes).orElse(command.spec().capacityBytes());
    nextStep(
        length - target.length(), bytes -> pull(target, command.seal().isPresent() ? bytes : 0));
  }

  private void pull(CopyTarget target, long rangeBytes) {
    PartReceiver sink = new PartReceiver(target, executor, length -> job.lengthBytes = length);
    CopyRequest request =
        new CopyRequest(
            command.original().orElse(command.chunk()),
            command.version(),
            command.learner().replica(),
            serial,
            /* omitsZeros= */ true,
            rangeBytes == 0 ? 0 : target.length(),
            command.partial() ? Math.ceilDiv(rangeBytes, Frame.PIECE) * Frame.PIECE : rangeBytes,
            command.partial());
    CompletableFuture<CopyEnd> pull =
        with.servers()
            .connect(command.source().server(), command.sourceAddress())
            .copy(request, sink);
    var _ = pull.whenComplete((end, failure) -> executor.execute(() -> pulled(sink, end, failure)));
  }

  private void pulled(PartReceiver sink, @Nullable CopyEnd end, @Nullable Throwable failure) {
    CopyTarget target = install;
    if (target == null) {
      return;
    }
    sink.close();
    stepBytes += sink.bytes();
    try {
      sink.throwIfBroken(); // Checked first: after a local error, the source reports only that
      // the receiver closed.
      if (end == null) {
        failed(failure);
        return;
      }
      if (command.seal().isPresent() && !sink.image().hasRemaining()) {
        rangePulled(target, end);
        return;
      }
      Snapshot state = SnapshotCodec.decode(sink.image());
      if (state.serial() != end.committedSerial()
          || state.lengthBytes() != target.length()
          || end.lengthBytes() != target.length()) {
        throw new LeaseFsException(
            ErrorCode.CORRUPT, "the copy of chunk " + command.chunk() + " is incomplete");
      }
      serial = state.serial();
      if (command.seal().isPresent()) {
        finishSealed(target, state, command.seal().get());
      } else if (sink.bytes() <= NEAR_BYTES) {
        finish(target, state);
      } else if (pulls >= MAX_PULLS) {
        throw new LeaseFsException(
            ErrorCode.BUSY, "chunk " + command.chunk() + " grows faster than it can be copied");
      } else {
        pulls++;
        pull(target, 0);
      }
    } catch (IOException | LeaseFsException e) {
      giveUp(e);
    }
  }

  private void rangePulled(CopyTarget target, CopyEnd end) {
    if (!end.seal().equals(command.seal())) {
      throw sourceHasAnotherSeal();
    }
    pullNext(target);
  }

  private LeaseFsException sourceHasAnotherSeal() {
    return new LeaseFsException(
        ErrorCode.STALE_VERSION, "the source of chunk " + command.chunk() + " has another seal");
  }

  private void finishSealed(CopyTarget target, Snapshot state, ChunkSeal seal) throws IOException {
    if (target.length() != seal.lengthBytes()
        || target.checksum() != seal.checksum()
        || state.seal().isEmpty()) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "the copy of chunk " + command.chunk() + " does not match its seal " + seal);
    }
    if (command.original().isEmpty()) {
      // The state comes with the last range. If an earlier range has been overwritten since it was
      // pulled, the bytes still match the command's seal, but the state describes newer ones.
      if (state.seal().get().checksum().filter(newest -> newest != seal.checksum()).isPresent()) {
        throw sourceHasAnotherSeal();
      }
      finish(target, state);
    } else if (state.seal().get().serial() == seal.serial()) {
      // The results of frames stay with the original, where their writers ask for them.
      finish(target, WholeChunk.snapshot(seal.serial(), command.version(), seal));
    } else {
      throw new LeaseFsException(
          ErrorCode.STALE_VERSION,
          "the replica of chunk " + command.original().get() + " has another seal");
    }
  }

  private void finish(CopyTarget target, Snapshot state) throws IOException {
    var _ =
        target
            .finish(state)
            .whenCompleteAsync(
                (_, failure) -> {
                  if (failure != null) {
                    giveUp(failure);
                    return;
                  }
                  logger
                      .atLevel(CopyTarget.isPacked(command) ? Level.DEBUG : Level.INFO)
                      .log(
                          "copy done chunk={} bytes={} pulls={}",
                          command.chunk(),
                          state.lengthBytes(),
                          pulls);
                  endStep();
                  result.complete(null);
                },
                executor);
  }

  /** Restarts the copy if the source was overwritten. After any other error, the master retries. */
  private void failed(@Nullable Throwable failure) throws IOException {
    Throwable cause = failure == null ? null : Causes.unwrap(failure);
    boolean again =
        cause instanceof LeaseFsException known
            && known.code() == ErrorCode.STALE_VERSION
            && pulls < MAX_PULLS;
    if (!again) {
      giveUp(cause);
      return;
    }
    CopyTarget target = install;
    if (target != null) {
      target.abandon();
    }
    serial = 0;
    endStep();
    var _ = with.decoding().scheduler().after(RETRY_NANOS, this::begin);
  }

  private void giveUp(@Nullable Throwable cause) {

    CopyTarget target = install;
    install = null;
    if (target != null) {
      try {
        target.abandon();
      } catch (IOException | RuntimeException e) {
        logger.warn(
            "partial replica cannot be removed chunk={} reason=\"{}\"",
            command.chunk(),
            e.toString());
      }
    }
    endStep();
    result.completeExceptionally(requireNonNull(cause));
  }
}
