package io.leasefs.simulator.world;

import io.leasefs.chunkserver.pipeline.PeerPayloads;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.DiskChange;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.Causes;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ClusterEvent;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.simulator.rules.Checks;
import io.leasefs.simulator.rules.ReadRules;
import io.leasefs.simulator.rules.SuccessObserver;
import io.leasefs.simulator.runtime.SimulatedNetwork;
import io.leasefs.simulator.runtime.SimulatedProcess;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** A chunkserver stub that sends every call and stream over the simulated network. */
final class ChunkServerStub implements ChunkApi {
  private static final long CALL_NANOS = 5_000_000_000L;

  private final SimulatedNetwork network;
  private final SimulatedProcess from;
  private final ServerAddress address;
  private final Checks watch;
  private final BooleanSupplier refusesRead;
  private final Consumer<ReadRequest> readSent;

  /**
   * @param refusesRead whether to fail the next read, so that the client tries another server
   * @param readSent receives each read request that is sent
   */
  ChunkServerStub(
      SimulatedNetwork network,
      SimulatedProcess from,
      ServerAddress address,
      Checks watch,
      BooleanSupplier refusesRead,
      Consumer<ReadRequest> readSent) {
    this.readSent = readSent;
    this.refusesRead = refusesRead;
    this.network = network;
    this.from = from;
    this.address = address;
    this.watch = watch;
  }

  @Override
  public FrameStream mutate(Consumer<NamedAnswer> answers, Consumer<String> broken) {
    ServerId server = new ServerId(address.host());
    SimulatedNetwork.Stream<FrameStream> stream =
        network.open(
            from,
            address,
            ChunkApi.class,
            "frames",
            broken,
            line ->
                chunks -> {
                  FrameStream end =
                      chunks.mutate(
                          answer -> {
                            if (network.isEnding()) {
                              return;
                            }
                            watch.acknowledgements.acknowledges(server, answer);
                            if (answer.answer() instanceof FrameAnswer.Applied) {
                              succeeds(observer -> observer.applied(answer.chunk()));
                            }
                            line.up(
                                answer.answer().getClass().getSimpleName(),
                                () -> answers.accept(answer));
                          },
                          line::cut);
                  line.toServer().deliverWhile(end::isReady);
                  end.onReady(line.toServer()::resume);
                  return new SimulatedNetwork.Accepted<>(end, end::close);
                });
    final class Frames extends ClientEnd implements FrameStream {
      Frames() {
        super(stream.line());
      }

      @Override
      public void send(Frame frame) {
        stream.send(
            SimulatedNetwork.FRAME,
            frame.payload().remaining(),
            end -> {
              watch.arrives(frame);
              end.send(frame.withPayload(copy(frame.payload())));
            });
      }
    }
    return new Frames();
  }

  /** What the client sides of all streams have in common. */
  abstract static class ClientEnd {
    private final SimulatedNetwork.Line line;

    ClientEnd(SimulatedNetwork.Line line) {
      this.line = line;
    }

    public boolean isReady() {
      return line.toServer().isReady();
    }

    public void onReady(Runnable task) {
      line.toServer().onReady(task);
    }

    public void close() {
      line.close();
    }

    public void abort() {
      line.abort();
    }
  }

  private void succeeds(Consumer<SuccessObserver> report) {
    watch.replies.observerOf(from.host()).ifPresent(report);
  }

  /** A receiver has its own buffer. */
  private static ByteBuffer copy(ByteBuffer payload) {
    if (payload.hasArray()) {
      // Avoids zeroing the new array first.
      int from = payload.arrayOffset() + payload.position();
      return ByteBuffer.wrap(Arrays.copyOfRange(payload.array(), from, from + payload.remaining()));
    }
    ByteBuffer copy = ByteBuffer.allocate(payload.remaining());
    copy.put(payload.duplicate());
    return copy.flip();
  }

  private static PeerMessage received(PeerMessage message) {
    if (message instanceof PeerMessage.Forward forward) {
      return new PeerMessage.Forward(
          forward.spec(),
          forward.chain(),
          forward.committedSerial(),
          forward.mutation().withCopiedPayload());
    }
    if (message instanceof PeerMessage.Recovery recovery) {
      return new PeerMessage.Recovery(
          recovery.chunk(),
          recovery.version(),
          recovery.seed(),
          recovery.mutation().withCopiedPayload());
    }
    return message;
  }

  @Override
  public PeerStream peer(Consumer<PeerMessage> answers, Consumer<String> broken) {
    ServerId sender = new ServerId(from.host().name());
    ServerId server = new ServerId(address.host());
    StaleAnswers up = new StaleAnswers(network);
    StaleAnswers down = new StaleAnswers(network);
    SimulatedNetwork.Stream<PeerStream> stream =
        network.open(
            from,
            address,
            ChunkApi.class,
            "peer",
            broken,
            line ->
                chunks -> {
                  PeerStream end =
                      chunks.peer(
                          answer -> {
                            if (!network.isEnding()) {
                              watch.sends(server, answer);
                            }
                            line.up(
                                answer.getClass().getSimpleName(),
                                () -> {
                                  PeerMessage delivered = up.arriving(answer);
                                  watch.arrives(sender, delivered);
                                  answers.accept(delivered);
                                });
                          },
                          line::cut);
                  line.toServer().deliverWhile(end::isReady);
                  end.onReady(line.toServer()::resume);
                  return new SimulatedNetwork.Accepted<>(end, end::close);
                });
    final class Messages extends ClientEnd implements PeerStream {
      Messages() {
        super(stream.line());
      }

      @Override
      public void introduce(ServerId sender, Map<ServerId, ServerAddress> listening) {
        stream.send("introduction", end -> end.introduce(sender, listening));
      }

      @Override
      public void send(PeerMessage message) {
        PeerMessage sent = received(message);
        if (!network.isEnding()) {
          watch.sends(sender, sent);
        }
        stream.send(
            sent.getClass().getSimpleName(),
            PeerPayloads.of(sent).remaining(),
            end -> {
              PeerMessage delivered = down.arriving(sent);
              watch.arrives(server, delivered);
              end.send(delivered);
            });
      }
    }
    return new Messages();
  }

  @Override
  public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
    if (refusesRead.getAsBoolean()) {
      return CompletableFuture.failedFuture(
          new LeaseFsException(ErrorCode.UNREACHABLE, address + ": takes no more reads"));
    }
    readSent.accept(request);
    return fetch(
        "read",
        (chunks, sink) ->
            served(chunks, new ServerId(address.host()), request, sink, watch, network::isEnding),
        part -> {
          watch.fetched(from.host(), request.chunk(), part.offset(), part.payload().remaining());
          ByteBuffer payload = copy(part.payload());
          return new ReadPart(part.offset(), garble(payload).orElse(part.checksums()), payload);
        },
        ReadPart::payload,
        part ->
            watch.delivered(
                from.host(), request.chunk(), part.offset(), part.payload().remaining()),
        parts);
  }

  /** Delivers a read to a chunkserver and checks how it is served. */
  static CompletableFuture<ReadEnd> served(
      ChunkApi chunks,
      ServerId server,
      ReadRequest request,
      Sink<ReadPart> sink,
      Checks watch,
      BooleanSupplier isEnding) {
    ReadRules.ReadArrival read = watch.reads.arrives(server, request);
    return chunks
        .read(request, sink)
        .whenComplete((end, failure) -> {
          if (isEnding.getAsBoolean()) {
            return;
          }
          if (failure == null) {
            watch.reads.served(read, end);
          } else {
            watch.reads.refused(read, failure);
          }
        });
  }

  @Override
  public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
    return fetch(
        "copy",
        (chunks, sink) -> chunks.copy(request, sink),
        part -> {
          watch.fetched(from.host(), request.chunk(), part.offset(), part.payload().remaining());
          ByteBuffer payload = copy(part.payload());
          // Only the copy of a sealed chunk, which is pulled in ranges, can be compared with a
          // seal.
          Checksums checksums =
              request.rangeBytes() == 0 || part.image()
                  ? part.checksums()
                  : garble(payload).orElse(part.checksums());
          return new CopyPart(part.image(), part.offset(), checksums, payload);
        },
        CopyPart::payload,
        _ -> {},
        parts);
  }

  /** May flip a bit, as faulty memory of the sender would, and then returns the new checksums. */
  private Optional<Checksums> garble(ByteBuffer payload) {
    if (!payload.hasRemaining() || !network.garbles(from.host())) {
      return Optional.empty();
    }
    int last = payload.limit() - 1;
    payload.put(last, (byte) (payload.get(last) ^ 1));
    return Optional.of(Checksums.of(payload, Frame.PIECE));
  }

  /** Makes a server-streaming call, which fails if the stream breaks. */
  private <P, T> CompletableFuture<T> fetch(
      String what,
      BiFunction<ChunkApi, Sink<P>, CompletableFuture<T>> asks,
      UnaryOperator<P> received,
      Function<P, ByteBuffer> payload,
      Consumer<P> delivered,
      Sink<P> parts) {
    CompletableFuture<T> result = new CompletableFuture<>();
    SimulatedNetwork.Stream<String> stream =
        network.open(
            from,
            address,
            ChunkApi.class,
            what,
            why -> {
              var _ =
                  result.completeExceptionally(
                      new LeaseFsException(ErrorCode.UNREACHABLE, address + ": " + why));
            },
            line ->
                chunks -> {
                  var _ =
                      asks.apply(
                              chunks,
                              new WireSink<>(
                                  line,
                                  "part of " + what,
                                  received,
                                  payload,
                                  part -> {
                                    delivered.accept(part);
                                    parts.accept(part);
                                    pull(line, parts, result);
                                  }))
                          .whenComplete((end, failure) -> finish(line, what, end, failure, result));
                  return new SimulatedNetwork.Accepted<>(what, line.toClient()::notifySender);
                });
    stream.line().toClient().deliverWhile(() -> !result.isDone() && parts.isReady());
    parts.onReady(() -> pull(stream.line(), parts, result));
    return result;
  }

  /** Lets the next part arrive, or cancels the call if its sink has closed. */
  private void pull(SimulatedNetwork.Line line, Sink<?> parts, CompletableFuture<?> result) {
    if (parts.isOpen()) {
      line.toClient().resume();
    } else if (!result.isDone()) {
      line.close();
      var _ =
          from.after(
              0,
              () ->
                  result.completeExceptionally(
                      new LeaseFsException(
                          ErrorCode.OUTCOME_UNKNOWN, address + ": the call was given up")));
    }
  }

  private static <T> void finish(
      SimulatedNetwork.Line line,
      String what,
      T end,
      Throwable failure,
      CompletableFuture<T> result) {
    if (failure == null) {
      line.up(
          "end of " + what,
          () -> {
            line.done();
            var _ = result.complete(end);
          });
      return;
    }
    Throwable cause = Causes.unwrap(failure);
    line.up(
        "failure of " + what,
        () -> {
          line.done();
          var _ = result.completeExceptionally(cause);
        });
  }

  private record WireSink<P>(
      SimulatedNetwork.Line line,
      String name,
      UnaryOperator<P> received,
      Function<P, ByteBuffer> payload,
      Consumer<P> parts)
      implements Sink<P> {
    @Override
    public void accept(P part) {
      P sent = received.apply(part);
      line.toClient().put(name, payload.apply(sent).remaining(), () -> parts.accept(sent));
    }

    @Override
    public boolean isReady() {
      return line.toClient().isReady();
    }

    @Override
    public void onReady(Runnable task) {
      line.toClient().onReady(task);
    }

    @Override
    public boolean isOpen() {
      return !line.isEnded();
    }
  }

  @Override
  public long receivedBytes() {
    return network.receivedBytes(from.host(), address);
  }

  @Override
  public CompletableFuture<ProbeAnswer> probe(Optional<ServerId> caller) {
    return call("probe", chunks -> chunks.probe(caller));
  }

  @Override
  public CompletableFuture<ReplicaStatus> inspect(ChunkHandle chunk, boolean verify) {
    return call("inspect", chunks -> chunks.inspect(chunk, verify));
  }

  @Override
  public CompletableFuture<List<ClusterEvent>> events(long after, int limit) {
    return call("events", chunks -> chunks.events(after, limit));
  }

  @Override
  public CompletableFuture<List<String>> fault(String command, List<String> arguments) {
    return call("fault", chunks -> chunks.fault(command, arguments));
  }

  @Override
  public CompletableFuture<Void> scrub(DiskId disk) {
    return call("scrub", chunks -> chunks.scrub(disk));
  }

  @Override
  public CompletableFuture<Void> changeDisk(DiskChange change, String disk) {
    return call("changeDisk", chunks -> chunks.changeDisk(change, disk));
  }

  @Override
  public CompletableFuture<Void> syncForPeer(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal) {
    return monitoredCall("sync", CALL_NANOS, chunks -> chunks.syncForPeer(chunk, version, seal));
  }

  @Override
  public CompletableFuture<Void> sync(
      ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
    return monitoredCall(
        "sync",
        CALL_NANOS,
        chunks ->
            chunks
                .sync(chunk, version, seal, follows)
                .thenRun(() -> succeeds(observer -> observer.synced(chunk))));
  }

  @Override
  public CompletableFuture<Void> storeChunks(
      DiskId disk, List<SmallFiles.Chunk> batch, List<ServerId> chain) {
    int bytes = batch.stream().mapToInt(one -> one.content().remaining()).sum();
    return network
        .upload(from, address, "storeChunks", bytes)
        .thenCompose(_ -> storeUploaded(disk, batch, chain));
  }

  private CompletableFuture<Void> storeUploaded(
      DiskId disk, List<SmallFiles.Chunk> batch, List<ServerId> chain) {
    return monitoredCall(
        "storeChunks",
        CALL_NANOS * (1 + chain.size()),
        chunks ->
            chunks.storeChunks(
                disk, batch.stream().map(ChunkServerStub::readOnly).toList(), chain));
  }

  private static SmallFiles.Chunk readOnly(SmallFiles.Chunk chunk) {
    return new SmallFiles.Chunk(
        chunk.spec(), chunk.checksum(), chunk.content().asReadOnlyBuffer(), chunk.sync());
  }

  private <T> CompletableFuture<T> call(String what, SimulatedNetwork.Served<ChunkApi, T> served) {
    return network.call(from, address, ChunkApi.class, what, CALL_NANOS, served);
  }

  private CompletableFuture<Void> monitoredCall(
      String what, long timeoutNanos, SimulatedNetwork.Served<ChunkApi, Void> served) {
    return network
        .monitoredCall(
            from,
            address,
            ChunkApi.class,
            what,
            timeoutNanos,
            (ChunkApi chunks) -> served.apply(chunks).thenApply(_ -> true))
        .thenAccept(_ -> {});
  }
}
