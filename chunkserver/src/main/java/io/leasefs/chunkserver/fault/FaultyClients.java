package io.leasefs.chunkserver.fault;

import io.leasefs.common.api.ChunkApi.FrameStream;
import io.leasefs.common.api.ChunkApi.NamedAnswer;
import io.leasefs.common.api.ChunkApi.ReadEnd;
import io.leasefs.common.api.ChunkApi.ReadPart;
import io.leasefs.common.api.ChunkApi.Sink;
import io.leasefs.common.api.Frame;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Injects partitions and delays into clients' writes and reads. Operator requests are not affected,
 * so that a partition can still be healed.
 */
public final class FaultyClients {
  private final FaultyNetwork network;
  private final Consumer<ByteBuffer> payloads;

  /** Creates the injector. {@code payloads} recycles the payload of every dropped frame. */
  public FaultyClients(FaultyNetwork network, Consumer<ByteBuffer> payloads) {
    this.network = network;
    this.payloads = payloads;
  }

  /**
   * Wraps a client's stream of frames.
   *
   * @param broken called when a partition that dropped a message heals
   * @param open creates the server's side of the stream, given the consumer of its answers
   */
  public FrameStream frames(
      Consumer<NamedAnswer> answers,
      Consumer<String> broken,
      Function<Consumer<NamedAnswer>, FrameStream> open) {
    Frames frames = new Frames(broken);
    frames.opened(open.apply(answer -> frames.link.send(0, () -> answers.accept(answer))));
    return frames;
  }

  private final class Frames extends AcceptedStream<FrameStream> implements FrameStream {
    Frames(Consumer<String> broken) {
      super(network, broken);
      party = Faults.CLIENTS;
    }

    @Override
    public void send(Frame frame) {
      link.receive(
          frame.payload().remaining(),
          () -> stream().send(frame),
          () -> payloads.accept(frame.payload()));
    }
  }

  /**
   * Wraps a client's read. After a part is dropped no more are delivered, and the read fails when
   * the partition heals.
   *
   * @param serve reads into the sink that it is given
   */
  public CompletableFuture<ReadEnd> read(
      Sink<ReadPart> parts, Function<Sink<ReadPart>, CompletableFuture<ReadEnd>> serve) {
    return withFaults(link -> serve.apply(new Parts(parts, link)));
  }

  /** Wraps a client's call that has a single response. */
  public <T> CompletableFuture<T> call(Supplier<CompletableFuture<T>> serve) {
    return withFaults(link -> serve.get());
  }

  private <T> CompletableFuture<T> withFaults(Function<FaultyStream, CompletableFuture<T>> serve) {
    CompletableFuture<T> result = new CompletableFuture<>();
    FaultyStream link =
        network.link(
            () -> Faults.CLIENTS,
            why -> result.completeExceptionally(new LeaseFsException(ErrorCode.UNREACHABLE, why)));
    if (network.faults().isCut(Faults.CLIENTS)) {
      // The caller may be a chunkserver, whose probes still get through.
      var _ =
          network
              .<T>unanswered("the server")
              .whenComplete((end, failure) -> end(link, result, end, failure));
    }
    link.receive(
        0,
        () -> {
          var _ =
              serve
                  .apply(link)
                  .whenComplete(
                      (end, failure) -> link.send(0, () -> end(link, result, end, failure)));
        });
    return result;
  }

  private static <T> void end(
      FaultyStream link,
      CompletableFuture<T> result,
      @Nullable T end,
      @Nullable Throwable failure) {
    boolean _ = link.end();
    if (failure != null) {
      result.completeExceptionally(failure);
    } else {
      result.complete(end);
    }
  }

  private record Parts(Sink<ReadPart> sink, FaultyStream link) implements Sink<ReadPart> {
    @Override
    public void accept(ReadPart part) {
      link.send(
          part.payload().remaining(),
          () -> sink.accept(part),
          () -> {
            // The producer reuses its buffer as soon as this returns.
            ByteBuffer payload = part.payload().duplicate();
            ByteBuffer copy = ByteBuffer.allocate(payload.remaining()).put(payload).flip();
            return () -> sink.accept(new ReadPart(part.offset(), part.checksums(), copy));
          });
    }

    @Override
    public boolean isReady() {
      return !link.out().isFull() && sink.isReady();
    }

    @Override
    public boolean isOpen() {
      return sink.isOpen();
    }

    @Override
    public void onReady(Runnable task) {
      link.out().onDrained(task);
      sink.onReady(task);
    }
  }
}
