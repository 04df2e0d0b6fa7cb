package io.leasefs.common.peer;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ForwardingChunkApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.error.StreamEnd;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Puts a chunkserver's data calls and frame streams under a {@link FailureDetector}. They may take
 * any time, and end with a timeout only if the server fails. Peer streams are left out: a
 * chunkserver has several streams to a peer, and watches them together.
 */
record MonitoredChunkServer(FailureDetector detector, ServerAddress address, ChunkApi server)
    implements ForwardingChunkApi {
  @Override
  public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
    return new Frames(answers, broken);
  }

  @Override
  public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    return new Call<ReadPart, ReadEnd>(parts).start(sink -> server.read(request, sink));
  }

  @Override
  public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return new Call<CopyPart, CopyEnd>(parts).start(sink -> server.copy(request, sink));
  }

  @Override
  public CompletableFuture<Void> syncForPeer(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
    return unary(() -> server.syncForPeer(chunk, version, seal));
  }

  @Override
  public CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    return unary(() -> server.sync(chunk, version, seal, follows));
  }

  @Override
  public CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> chunks, List<ServerId> chain) {
    return unary(() -> server.storeChunks(disk, chunks, chain));
  }

  /** Cancels the request after a failure, which frees its connection and its content. */
  private <T> CompletableFuture<T> unary(Supplier<CompletableFuture<T>> request) {
    CompletableFuture<T> sent = request.get();
    Call<Object, T> call = new Call<>(part -> {});
    call.onReady(() -> sent.cancel(false));
    return call.start(sink -> sent);
  }

  @Override
  public CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return server.inspect(chunk, verify);
  }

  @Override
  public ChunkApi withAccessToken(String token) {
    return new MonitoredChunkServer(detector, address, server.withAccessToken(token));
  }

  /** One call, and the sink that the transport sees. No part is delivered after a timeout. */
  private final class Call<P, T> implements Sink<P> {
    private final Sink<P> parts;
    private final CompletableFuture<T> result = new CompletableFuture<>();
    private final FailureDetector.Watch watch = detector.watch(address, server, this::timedOut);
    private volatile Runnable readyTask = () -> {};
    private volatile @Nullable LeaseFsException timeout;
    private volatile boolean delivering;

    Call(Sink<P> parts) {
      this.parts = parts;
    }

    CompletableFuture<T> start(Function<Sink<P>, CompletableFuture<T>> request) {
      CompletableFuture<T> sent = request.apply(this);
      watch.requested();
      var unused = sent.whenComplete(this::ended);
      return result;
    }

    private void ended(T value, @Nullable Throwable failure) {
      watch.close();
      Throwable cause = timeout != null ? timeout : failure;
      if (cause == null) {
        watch.answered();
        result.complete(value);
      } else {
        result.completeExceptionally(cause);
      }
    }

    private void timedOut(String reason) {
      timeout = new LeaseFsException(ErrorCode.TIMED_OUT, reason);
      reportTimeout();
    }

    private void reportTimeout() {
      LeaseFsException failure = timeout;
      if (failure != null && !delivering && result.completeExceptionally(failure)) {
        readyTask.run();
      }
    }

    @Override
    public void accept(P part) {
      watch.progressed();
      delivering = true;
      try {
        if (timeout == null) {
          parts.accept(part);
        }
      } finally {
        delivering = false;
        reportTimeout();
      }
    }

    @Override
    public boolean isReady() {
      return parts.isReady();
    }

    @Override
    public boolean isOpen() {
      return timeout == null && parts.isOpen();
    }

    @Override
    public void onReady(Runnable task) {
      readyTask = task;
      parts.onReady(task);
    }
  }

  private final class Frames implements FrameStream {
    private final FailureDetector.Watch watch = detector.watch(address, server, this::timedOut);
    private final AtomicBoolean ended = new AtomicBoolean();
    private final Consumer<String> broken;
    private final FrameStream stream;

    Frames(Consumer<NamedAnswer> answers, Consumer<String> broken) {
      this.broken = broken;
      this.stream =
          server.mutate(
              answer -> {
                watch.answered();
                answers.accept(answer);
              },
              this::end);
    }

    private void timedOut(String reason) {
      end(StreamEnd.TIMEOUT.describe(reason));
      stream.abort();
    }

    private void end(String reason) {
      watch.close();
      if (!ended.getAndSet(true)) {
        broken.accept(reason);
      }
    }

    @Override
    public void send(Frame frame) {
      watch.requested();
      stream.send(frame);
    }

    @Override
    public void send(Frame frame, String accessToken) {
      watch.requested();
      stream.send(frame, accessToken);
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
      watch.close();
      stream.close();
    }
  }
}
