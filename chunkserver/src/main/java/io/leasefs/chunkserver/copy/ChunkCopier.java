package io.leasefs.chunkserver.copy;

import io.leasefs.chunkserver.pipeline.PeerConnector;
import io.leasefs.chunkserver.replica.ReplicaImage.Snapshot;
import io.leasefs.chunkserver.store.chunk.WholeChunk;
import io.leasefs.chunkserver.store.journal.SnapshotCodec;
import io.leasefs.common.api.ChunkApi.CopyEnd;
import io.leasefs.common.api.ChunkApi.CopyPart;
import io.leasefs.common.api.ChunkApi.CopyRequest;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat.CopyCommand;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Zeros;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Copies replicas to this server on the master's command. A copy of a sealed chunk is verified
 * against the logged length and checksum, and is then a complete replica. An open chunk is pulled
 * repeatedly, each time from where the previous pull ended, until a pull transfers at most {@value
 * #NEAR_BYTES} bytes. The replica is then a learner, and receives the rest in the next version's
 * recovery (protocol, section 4).
 *
 * <p>A copy on write goes the same way, from a replica of a shared chunk, usually the local one, to
 * a new handle (protocol, section 13). The copy of a hole needs no source. A member of a stripe is
 * computed by a {@link MemberBuilder}.
 *
 * <p>Limits the number of concurrent copies and the rate of each. Thread-safe.
 */
public final class ChunkCopier {
  private static final Logger logger = LoggerFactory.getLogger(ChunkCopier.class);

  /** A copy of an open chunk has caught up once a pull transfers no more than this. */
  static final long NEAR_BYTES = 4L << 20;

  /** The maximum number of pulls for one command. The master repeats a command that fails. */
  private static final int MAX_PULLS = 64;

  /** Small chunks are copied many at a time, so that they share fsyncs. */
  private static final int MAX_RUNNING_PACKED = 64;

  /** Writers wait for copies on write, so these have their own queue and no rate limit. */
  private static final int MAX_RUNNING_ON_WRITE = 8;

  private static final long RETRY_NANOS = 200_000_000;
  private static final long MAX_WAITING_BYTES = 4L << 20;

  private final PeerConnector peers;
  private final LocalReplicas local;
  private final Decoding decoding;
  private final CopyTarget.Factory targets;
  private final Function<ChunkHandle, Executor> executors;
  private final Scheduler scheduler;
  private final Clock clock;

  private final long bytesPerSecond;

  // Guarded by this.
  private final CopyQueue packed = new CopyQueue(MAX_RUNNING_PACKED);
  private final CopyQueue large;
  private final CopyQueue parity; // apart, so that no repair waits for it
  private final CopyQueue onWrite = new CopyQueue(MAX_RUNNING_ON_WRITE);
  private final CopyPauses pauses = new CopyPauses(CopyPauses.MAX_NANOS);

  /** Reads this server's own replicas, as a peer would. */
  public interface LocalReplicas {
    CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts);
  }

  /**
   * Creates a copier.
   *
   * @param executors supplies the serial executor of a chunk, whose tasks may block on the disk
   * @param bytesPerSecond the rate limit of each copy
   */
  public ChunkCopier(
      PeerConnector peers,
      LocalReplicas local,
      Decoding decoding,
      CopyTarget.Factory targets,
      Function<ChunkHandle, Executor> executors,
      Scheduler scheduler,
      Clock clock,
      int maxRunning,
      long bytesPerSecond) {
    this.peers = peers;
    this.local = local;
    this.decoding = decoding;
    this.targets = targets;
    this.executors = executors;
    this.scheduler = scheduler;
    this.clock = clock;
    this.large = new CopyQueue(maxRunning);
    this.parity = new CopyQueue(maxRunning);
    this.bytesPerSecond = bytesPerSecond;
  }

  /**
   * Queues a copy. A duplicate command is ignored, and so is one that has failed recently, with
   * exponential backoff.
   */
  public void copy(CopyCommand command) {
    synchronized (this) {
      if (packed.contains(command.chunk())
          || large.contains(command.chunk())
          || parity.contains(command.chunk())
          || onWrite.contains(command.chunk())
          || !pauses.mayBegin(command.chunk(), command.learner().replica(), clock.nanos())) {
        return;
      }
      queueOf(command).add(command);
    }
    startNext(queueOf(command));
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

  private void done(CopyCommand command) {
    synchronized (this) {
      pauses.done(command.chunk());
    }
    dequeue(command);
  }

  private void dequeue(CopyCommand command) {
    synchronized (this) {
      queueOf(command).finished(command.chunk());
    }
    startNext(queueOf(command));
  }

  private void startNext(CopyQueue queue) {
    CopyCommand next;
    synchronized (this) {
      next = queue.start();
    }
    if (next != null) {
      new CopyTask(next).begin();
    }
  }

  /**
   * One copy in progress. It runs on the chunk's executor; only the {@link PartReceiver} is called
   * on network threads.
   */
  private final class CopyTask {
    private final CopyCommand command;
    private final Executor executor;
    private @Nullable CopyTarget install;
    private long serial;
    private int pulls;

    CopyTask(CopyCommand command) {
      this.command = command;
      this.executor = executors.apply(command.chunk());
    }

    void begin() {
      executor.execute(
          () -> {
            try {
              CopyTarget target = targets.begin(command);
              install = target;
              if (command.original().filter(ChunkHandle::isHole).isPresent()) {
                fill(target, command.seal().orElseThrow());
              } else if (command.rebuild().isPresent()) {
                rebuild(target, command.rebuild().get());
              } else {
                pull();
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

    private void rebuild(CopyTarget target, Erasure.Rebuild rebuild) {
      long begun = clock.nanos();
      var _ =
          new MemberBuilder(decoding, rebuild, target, executor, bytes -> pauseNanos(begun, bytes))
              .build(command.version())
              .whenComplete(
                  (state, failure) -> executor.execute(() -> rebuilt(target, state, failure)));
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

    /** How long the rate limit delays a copy that has received this many bytes. */
    private long pauseNanos(long begun, long bytes) {
      long early = begun + bytes * 1_000_000_000L / bytesPerSecond - clock.nanos();
      return command.original().isEmpty() ? Math.max(0, early) : 0;
    }

    private void pull() {
      pulls++;
      PartReceiver sink = new PartReceiver(this);
      CopyRequest request =
          new CopyRequest(
              command.original().orElse(command.chunk()),
              command.version(),
              command.learner().replica(),
              serial,
              true);
      CompletableFuture<CopyEnd> pull =
          command.original().isPresent()
                  && command.source().server().equals(command.learner().server())
              ? local.copy(request, sink)
              : peers
                  .connect(command.source().server(), command.sourceAddress())
                  .copy(request, sink);
      var _ =
          pull.whenComplete((end, failure) -> executor.execute(() -> pulled(sink, end, failure)));
    }

    private void pulled(PartReceiver sink, @Nullable CopyEnd end, @Nullable Throwable failure) {
      CopyTarget target = install;
      if (target == null) {
        return;
      }
      try {
        sink.throwIfBroken(); // Checked first: after a local error, the source reports only that
        // the receiver closed.
        if (end == null) {
          failed(failure);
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
          pull();
        }
      } catch (IOException | LeaseFsException e) {
        giveUp(e);
      }
    }

    private void finishSealed(CopyTarget target, Snapshot state, ChunkSeal seal)
        throws IOException {
      if (target.length() != seal.lengthBytes()
          || target.checksum() != seal.checksum()
          || state.seal().isEmpty()) {
        throw new LeaseFsException(
            ErrorCode.CORRUPT,
            "the copy of chunk " + command.chunk() + " does not match its seal " + seal);
      }
      if (command.original().isEmpty()) {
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
              .whenComplete(
                  (_, failure) -> {
                    if (failure != null) {
                      executor.execute(() -> giveUp(failure));
                      return;
                    }
                    logger
                        .atLevel(CopyTarget.isPacked(command) ? Level.DEBUG : Level.INFO)
                        .log(
                            "copy done chunk={} bytes={} pulls={}",
                            command.chunk(),
                            state.lengthBytes(),
                            pulls);
                    done(command);
                  });
    }

    /**
     * Restarts the copy if the source was overwritten. After any other error, the master retries.
     */
    private void failed(@Nullable Throwable failure) throws IOException {
      Throwable cause =
          failure instanceof CompletionException && failure.getCause() != null
              ? failure.getCause()
              : failure;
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
      var _ = scheduler.after(RETRY_NANOS, this::begin);
    }

    private void giveUp(@Nullable Throwable cause) {
      boolean done =
          cause instanceof LeaseFsException known && known.code() == ErrorCode.ALREADY_EXISTS;
      long pause;
      synchronized (ChunkCopier.this) {
        pause = pauses.failed(command.chunk(), command.learner().replica(), clock.nanos());
      }
      logger
          .atLevel(done ? Level.DEBUG : Level.WARN)
          .log(
              "copy failed chunk={} source={} pauseMillis={} reason=\"{}\"",
              command.chunk(),
              command.source().server(),
              pause / 1_000_000,
              String.valueOf(cause));
      CopyTarget target = install;
      install = null;
      if (target != null) {
        try {
          target.abandon();
        } catch (IOException e) {
          logger.warn(
              "partial replica cannot be removed chunk={} reason=\"{}\"",
              command.chunk(),
              e.toString());
        }
      }
      dequeue(command);
    }

    private void write(long offset, Checksums checksums, ByteBuffer payload) throws IOException {
      CopyTarget target = install;
      if (target != null) {
        target.write(offset, checksums, payload);
      }
    }
  }

  /** Receives the parts of one pull, with backpressure from the disk and the rate limit. */
  private final class PartReceiver implements Sink<CopyPart> {
    private final CopyTask copyTask;
    private final long begun = clock.nanos();
    private final ByteArrayOutputStream image = new ByteArrayOutputStream();
    private final AtomicLong waitingBytes = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private volatile @Nullable Exception broken;
    private volatile Runnable listener = () -> {};

    PartReceiver(CopyTask copyTask) {
      this.copyTask = copyTask;
    }

    @Override
    public void accept(CopyPart part) {
      ByteBuffer payload = ByteBuffer.allocate(part.payload().remaining());
      payload.put(part.payload().duplicate()).flip();
      waitingBytes.addAndGet(payload.remaining());
      copyTask.executor.execute(
          () -> {
            try {
              take(part, payload);
            } catch (IOException | RuntimeException e) {
              broken = e;
            }
            waitingBytes.addAndGet(-payload.remaining());
            listener.run();
          });
    }

    private void take(CopyPart part, ByteBuffer payload) throws IOException {
      if (broken != null) {
        return;
      }
      if (part.image()) {
        byte[] piece = new byte[payload.remaining()];
        payload.duplicate().get(piece);
        image.writeBytes(piece);
      } else if (!payload.hasRemaining()) {
        int zeros = Math.min(part.checksums().size(), Zeros.MAX_BYTES / Frame.PIECE) * Frame.PIECE;
        copyTask.write(part.offset(), part.checksums(), Zeros.of(zeros));
      } else {
        copyTask.write(part.offset(), part.checksums(), payload);
        bytes.addAndGet(payload.remaining());
      }
    }

    @Override
    public boolean isReady() {
      if (waitingBytes.get() > MAX_WAITING_BYTES) {
        return false;
      }
      long early = copyTask.pauseNanos(begun, bytes.get());
      if (early > 0) {
        var _ = scheduler.after(early, listener);
        return false;
      }
      return true;
    }

    @Override
    public boolean isOpen() {
      return broken == null;
    }

    @Override
    public void onReady(Runnable task) {
      listener = task;
    }

    long bytes() {
      return bytes.get();
    }

    ByteBuffer image() {
      return ByteBuffer.wrap(image.toByteArray());
    }

    void throwIfBroken() throws IOException {
      Exception failure = broken;
      if (failure instanceof IOException e) {
        throw e;
      }
      if (failure instanceof RuntimeException e) {
        throw e;
      }
    }
  }
}
