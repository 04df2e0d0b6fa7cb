package io.leasefs.client.token;

import io.leasefs.client.edge.Futures;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ChunkTokens.Token;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Adds a token to each frame. Frames wait for their token in order, without delaying other chunks.
 * A stale token is refused with BUSY, after which the writer sends the frame again. Thread-safe.
 */
final class TokenFrameStream implements FrameStream {
  static final long MAX_WAITING_BYTES = 16L << 20;
  private static final int FRAME_OVERHEAD_BYTES = 1 << 10;

  private final TokenCache tokens;
  private final Consumer<NamedAnswer> answers;
  private final FrameStream stream;

  // Both guarded by this.
  private final Map<Request, Queue<Frame>> waiting = new HashMap<>();
  private long waitingBytes;

  TokenFrameStream(
      ChunkApi server, TokenCache tokens, Consumer<NamedAnswer> answers, Consumer<String> broken) {
    SerialExecutor oneAtATime = SerialExecutor.direct();
    this.tokens = tokens;
    this.answers = answer -> oneAtATime.execute(() -> answers.accept(answer));
    this.stream = server.mutate(this::answered, broken);
  }

  @Override
  public void send(Frame frame) {
    Request needed = new Request(Access.WRITE, frame.chunk(), frame.session().value());
    CompletableFuture<Token> token = tokens.get(needed);
    if (token.isDone() && !isWaiting(needed)) {
      forward(frame, token);
      return;
    }
    boolean full;
    boolean first;
    synchronized (this) {
      full = waitingBytes + size(frame) > MAX_WAITING_BYTES;
      first = !waiting.containsKey(needed);
      if (!full) {
        waitingBytes += size(frame);
        waiting.computeIfAbsent(needed, absent -> new ArrayDeque<>()).add(copy(frame));
      }
    }
    if (full) {
      refuse(
          frame,
          new LeaseFsException(ErrorCode.BUSY, "too many writes are waiting for access tokens"));
    } else if (first) {
      Futures.onDone(token, granted -> drain(needed, token), failure -> drain(needed, token));
    }
  }

  private synchronized boolean isWaiting(Request needed) {
    return waiting.containsKey(needed);
  }

  private void drain(Request needed, CompletableFuture<Token> token) {
    for (Frame frame = next(needed); frame != null; frame = next(needed)) {
      forward(frame, token);
    }
  }

  /** The queue stays in the map until its last frame is sent, so that none overtakes it. */
  private synchronized @Nullable Frame next(Request needed) {
    Frame frame = Objects.requireNonNull(waiting.get(needed)).poll();
    if (frame == null) {
      waiting.remove(needed);
    } else {
      waitingBytes -= size(frame);
    }
    return frame;
  }

  private void forward(Frame frame, CompletableFuture<Token> done) {
    if (done.isCompletedExceptionally()) {
      Futures.onDone(done, none -> {}, failure -> refuse(frame, failure));
    } else {
      stream.send(frame, done.join().text());
    }
  }

  private void refuse(Frame frame, LeaseFsException failure) {
    // From a chunkserver, a code such as OUTCOME_UNKNOWN would say something about the frame.
    ErrorCode code =
        failure.code().reaction() == ErrorCode.Reaction.TELL ? failure.code() : ErrorCode.BUSY;
    answers.accept(
        new NamedAnswer(
            frame.chunk(),
            frame.session().value(),
            frame.sequence(),
            new FrameAnswer.Refused(code, String.valueOf(failure.getMessage()))));
  }

  private void answered(NamedAnswer named) {
    if (named.answer() instanceof FrameAnswer.Refused refused
        && refused.reason() == ErrorReason.STALE_TOKEN) {
      tokens.invalidate(new Request(Access.WRITE, named.chunk(), named.session()));
    }
    answers.accept(named);
  }

  private static long size(Frame frame) {
    return (long) frame.payload().remaining() + FRAME_OVERHEAD_BYTES;
  }

  /** The sender may reuse the payload once {@link #send} has returned. */
  private static Frame copy(Frame frame) {
    ByteBuffer payload =
        ByteBuffer.allocate(frame.payload().remaining()).put(frame.payload().duplicate()).flip();
    return frame.withPayload(payload);
  }

  @Override
  public boolean isReady() {
    return stream.isReady();
  }

  @Override
  public void onReady(Runnable task) {
    stream.onReady(task);
  }

  @Override
  public void close() {
    stream.close();
  }
}
