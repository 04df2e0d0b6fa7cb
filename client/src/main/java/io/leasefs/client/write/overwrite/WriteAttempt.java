package io.leasefs.client.write.overwrite;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.ProgressDeadline;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.client.write.frame.ChunkWrites;
import io.leasefs.client.write.frame.WritableChunks;
import io.leasefs.client.write.frame.WriteLimits;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.SessionId;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends one WRITE frame once and finds out whether it was applied. Without a definite answer it
 * sends ABORT, which returns the stored result or prevents the write for good (protocol, section
 * 5).
 */
final class WriteAttempt implements ChunkWrites.Listener {
  /** The result of the attempt. */
  sealed interface Outcome {
    /** Whether the frame is known never to have been applied. */
    default boolean isNotApplied() {
      return this instanceof NotApplied || (this instanceof ChunkRemoved gone && gone.rejected());
    }
  }

  record Applied(FrameAnswer.Applied answer) implements Outcome {}

  /** It is not in the chunk and never will be; {@code refusal} is the primary's reason, if any. */
  record NotApplied(Optional<ErrorCode> refusal) implements Outcome {}

  /**
   * The master no longer has the chunk, so ABORT cannot resolve the frame.
   *
   * @param rejected the server had no replica when the frame arrived
   * @param seenAfterSend the master still had the chunk after the frame was sent
   */
  record ChunkRemoved(boolean rejected, boolean seenAfterSend) implements Outcome {}

  private final ClientEdges edges;
  private final MasterRouter router;
  private final AttemptWindow window;
  private final Frame frame;
  private final ProgressDeadline deadline;
  private final Runnable whenStale;
  private final Runnable whileQueued;
  private final CompletableFuture<Outcome> result = new CompletableFuture<>();
  private final SerialExecutor mailbox = SerialExecutor.direct();

  // Confined to the mailbox.
  private @Nullable ServerAddress awaited;
  private Scheduler.Cancellable timer = () -> {};
  private Optional<ErrorCode> refusal = Optional.empty();
  private long version;
  private int rounds;
  private boolean checking;
  private boolean recovering;

  // Also used by callbacks outside the mailbox.
  private volatile boolean resolving;
  private volatile boolean seenAfterSend;

  /**
   * @param frame has a sequence of the window, which the attempt releases when it ends
   * @param whenStale runs before the attempt ends, unless the primary applies the frame at once
   * @param whileQueued runs about once a second while the frame is only slow
   */
  WriteAttempt(
      ClientEdges edges,
      MasterRouter router,
      AttemptWindow window,
      Frame frame,
      ProgressDeadline deadline,
      Runnable whenStale,
      Runnable whileQueued) {
    this.edges = edges;
    this.router = router;
    this.window = window;
    this.frame = frame;
    this.deadline = deadline;
    this.whenStale = whenStale;
    this.whileQueued = whileQueued;
    this.version = frame.version();
  }

  /** After a failure, the write may or may not have been applied. */
  CompletableFuture<Outcome> start(ServerAddress primary) {
    mailbox.execute(() -> send(primary, frame));
    return result.whenComplete((outcome, failure) -> {
      window.release(frame.sequence());
      if (resolving || !(outcome instanceof Applied)) {
        whenStale.run();
      }
    });
  }

  private void send(ServerAddress server, Frame next) {
    awaited = server;
    checking = false;
    checkLater();
    try {
      window.send(server, next, this);
    } catch (LeaseFsException refused) {
      resolve();
    }
  }

  private void checkLater() {
    int round = rounds;
    timer =
        edges
            .scheduler()
            .after(
                router.pollNanos(WriteLimits.DEFAULT.silentNanos()),
                () -> inRound(round, this::check));
  }

  private void inRound(int round, Runnable task) {
    mailbox.execute(() -> {
      if (rounds == round && awaited != null) {
        task.run();
      }
    });
  }

  /** The answer is late. The attempt goes on waiting unless the master knows of a reason. */
  private void check() {
    if (edges.clock().nanos() >= deadline.expiresAt()) {
      resolve();
      return;
    }
    checkLater();
    if (checking) {
      return;
    }
    checking = true;
    int round = rounds;
    long known = version;
    Futures.onDone(
        router.ask(
            "layout of chunk " + frame.chunk(),
            master -> master.chunkLayout(frame.chunk(), known, 0)),
        layout -> inRound(round, () -> checked(layout)),
        failure -> inRound(round, this::resolve));
  }

  private void checked(ChunkLayout layout) {
    checking = false;
    if (WritableChunks.isUndisturbed(layout, version)) {
      deadline.queued(edges.clock().nanos());
      whileQueued.run();
    } else {
      deadline.chunkChanged();
      resolve();
    }
  }

  @Override
  public void answered(NamedAnswer named) {
    if (named.session() == frame.session().value() && named.sequence() == frame.sequence()) {
      mailbox.execute(() -> handle(named.answer()));
    }
  }

  @Override
  public void broken(ServerAddress server, boolean reset) {
    mailbox.execute(() -> {
      if (server.equals(awaited)) {
        resolve();
      }
    });
  }

  private void handle(FrameAnswer answer) {
    if (awaited != null && WritableChunks.showsChange(answer)) {
      deadline.chunkChanged();
    }
    if (answer instanceof FrameAnswer.Applied applied) {
      result.complete(new Applied(applied));
    } else if (answer instanceof FrameAnswer.NotApplied
        || answer instanceof FrameAnswer.ChunkFull) {
      result.complete(new NotApplied(refusal));
    } else if (answer instanceof FrameAnswer.Refused refused) {
      if (refused.code() == ErrorCode.FENCED || refused.code() == ErrorCode.OUTCOME_UNKNOWN) {
        result.completeExceptionally(
            new LeaseFsException(refused.code(), refused.reason(), refused.message()));
      } else if (rounds == 0) {
        refusal = Optional.of(refused.code());
      }
    }
    if (awaited != null) {
      resolve();
    }
  }

  private void resolve() {
    if (awaited != null && !recovering && !result.isDone()) {
      deadline.attemptFailed();
    }
    awaited = null;
    timer.cancel();
    if (result.isDone()) {
      return;
    }
    if (edges.clock().nanos() >= deadline.expiresAt()) {
      result.completeExceptionally(
          unknown("no replica of chunk " + frame.chunk() + " answered in time"));
      return;
    }
    resolving = true;
    long known = version;
    // Other refusals can follow the ordering of the frame, so they prove nothing.
    boolean rejected = refusal.equals(Optional.of(ErrorCode.NOT_FOUND));
    long wait =
        router.pollNanos(RetryPolicy.DEFAULT.pauseNanos(++rounds, edges.random().nextLong()));
    Futures.onDone(
        router.ask(
            "layout of chunk " + frame.chunk(),
            wait,
            master -> master.chunkLayout(frame.chunk(), known, wait)),
        layout -> {
          seenAfterSend = true;
          // The master answers at once for a sealed chunk, so the pause is taken here.
          long pause = layout.configuration().primary().isEmpty() ? wait / 4 : 0;
          edges.scheduler().after(pause, () -> mailbox.execute(() -> abort(layout)));
        },
        failure -> {
          if (failure.code() == ErrorCode.NOT_FOUND) {
            result.complete(new ChunkRemoved(rejected, seenAfterSend));
          } else {
            result.completeExceptionally(unknown(String.valueOf(failure.getMessage()), failure));
          }
        });
  }

  private void abort(ChunkLayout chunk) {
    recovering = chunk.recovering();
    if (recovering) {
      deadline.recovering(edges.clock().nanos());
    }
    version = chunk.configuration().version();
    List<Location> servers =
        chunk.configuration().primary().isEmpty() && chunk.seal().isPresent()
            ? chunk.locations()
            : chunk.primary().stream().toList();
    if (servers.isEmpty() || result.isDone()) {
      resolve();
      return;
    }
    send(
        servers.get(rounds % servers.size()).address(),
        abortFrame(
            frame.file(),
            chunk,
            frame.token(),
            frame.session(),
            new AttemptWindow.Slot(frame.sequence(), frame.floor())));
  }

  static Frame abortFrame(
      FileId file, ChunkLayout chunk, long token, SessionId session, AttemptWindow.Slot slot) {
    return new Frame(
        file,
        chunk.handle(),
        chunk.configuration().version(),
        token,
        session,
        slot.sequence(),
        slot.floor(),
        0,
        MutationKind.ABORT,
        slot.sequence(),
        false,
        Checksums.NONE,
        ByteBuffer.allocate(0),
        Optional.empty());
  }

  static LeaseFsException unknown(String reason) {
    return unknown(reason, null);
  }

  private static LeaseFsException unknown(String reason, @Nullable LeaseFsException cause) {
    return new LeaseFsException(
        ErrorCode.OUTCOME_UNKNOWN,
        reason,
        "the write may have been applied; read the range to find out",
        cause);
  }
}
