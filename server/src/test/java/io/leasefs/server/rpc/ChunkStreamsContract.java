package io.leasefs.server.rpc;

import static io.leasefs.server.rpc.ChunkFixture.COPY;
import static io.leasefs.server.rpc.ChunkFixture.bytes;
import static io.leasefs.server.rpc.ChunkFixture.frame;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.fixture.RandomValues;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteChunkServer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What writes, forwarding and copies must do on every transport. The server module links to this
 * file and its helpers, to run them with TLS.
 */
abstract class ChunkStreamsContract {
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final int MIB = 1 << 20;

  /** More than the flow-control window or the kernel's socket buffers hold. */
  private static final int BUFFERED_MIB = 64;

  private final List<String> broken = new CopyOnWriteArrayList<>();
  private ChunkFixture fixture;

  abstract ChunkFixture createFixture();

  @BeforeEach
  void start() {
    fixture = createFixture();
  }

  @AfterEach
  void stop() {
    fixture.close();
    for (ChunkFixture.Server server : fixture.started) {
      assertThat(fixture.direct ? server.endpoint.grpcBytes() : server.endpoint.directBytes())
          .as("bytes on the other transport")
          .isZero();
    }
  }

  private RemoteChunkServer remote(ChunkApi chunks) {
    return fixture.remote(fixture.start(chunks));
  }

  @Test
  void framesArriveInOrderAndAnswersComeBackInAny() {
    FakeChunks chunks = new FakeChunks();
    List<ChunkApi.NamedAnswer> answers = new CopyOnWriteArrayList<>();
    ChunkApi.FrameStream stream = remote(chunks).mutate(answers::add, broken::add);
    List<Frame> sent = new ArrayList<>();
    for (int i = 1; i <= 20; i++) {
      sent.add(frame(i, bytes(i * 13_000, i)));
      stream.send(sent.get(i - 1));
    }
    Await.until(
        "all frames",
        () -> chunks.frameStreams.size() == 1 && chunks.frameStreams.get(0).received.size() == 20);
    assertThat(chunks.frameStreams.get(0).received).isEqualTo(sent);

    List<ChunkApi.NamedAnswer> given = new ArrayList<>();
    for (Frame frame : sent) {
      given.add(
          FakeChunks.answer(
              frame, new FrameAnswer.Applied(3, 1, frame.sequence(), Optional.empty())));
    }
    Collections.shuffle(given, new Random(1));
    given.forEach(chunks.frameStreams.get(0).answers);
    Await.until("all answers", () -> answers.size() == 20);
    assertThat(answers).isEqualTo(given);
    assertThat(broken).isEmpty();
  }

  @Test
  void aSentPayloadMayBeReusedAtOnceEvenBeforeTheConnectionStands() {
    FakeChunks chunks = new FakeChunks();
    ChunkApi.FrameStream stream = remote(chunks).mutate(answer -> {}, broken::add);
    ByteBuffer reused = ByteBuffer.allocateDirect(70_000);
    List<Checksums> sums = new ArrayList<>();
    for (int i = 1; i <= 10; i++) {
      reused.clear().put(bytes(70_000, i)).flip();
      Frame frame = frame(i, reused);
      sums.add(frame.checksums());
      stream.send(frame);
      reused.clear().put(new byte[70_000]);
    }
    Await.until(
        "all frames",
        () -> chunks.frameStreams.size() == 1 && chunks.frameStreams.get(0).received.size() == 10);
    for (Frame frame : chunks.frameStreams.get(0).received) {
      assertThat(frame.checksums()).isEqualTo(sums.get((int) frame.sequence() - 1));
      assertThat(frame.checksums().match(frame.payload(), Frame.PIECE)).isTrue();
    }
  }

  @Test
  void aServerThatIsNotReadyIsSentNothingMore() {
    FakeChunks chunks = new FakeChunks();
    RemoteChunkServer remote = remote(chunks);
    ChunkApi.FrameStream stream = remote.mutate(answer -> {}, broken::add);
    stream.send(frame(1, bytes(10, 1)));
    Await.until("first", () -> !chunks.frameStreams.isEmpty());
    var server = chunks.frameStreams.get(0);
    Await.until("first frame", () -> server.received.size() == 1);
    // The stream asks for the second frame while it is still ready.
    server.onReceived = frame -> server.ready = frame.sequence() != 2;
    stream.send(frame(2, bytes(10, 2)));
    stream.send(frame(3, bytes(10, 3)));
    Await.until("second frame", () -> !server.ready);
    remote.events(0, 1).join();
    assertThat(server.received).hasSize(2);
    server.ready = true;
    server.readyTask.run();
    Await.until("third frame", () -> server.received.size() == 3);
  }

  @Test
  void peersIntroduceThemselvesAndMessagesGoBothWays() {
    FakeChunks chunks = new FakeChunks();
    List<PeerMessage> answers = new CopyOnWriteArrayList<>();
    ChunkApi.PeerStream stream = remote(chunks).peer(answers::add, broken::add);
    Map<ServerId, ServerAddress> listening = Map.of(new ServerId("cs2"), new ServerAddress("h", 1));
    RandomValues random = new RandomValues(5);
    List<PeerMessage> sent = new ArrayList<>();
    stream.introduce(new ServerId("cs1"), listening);
    for (int i = 0; i < 30; i++) {
      sent.add(random.next(PeerMessage.class));
      stream.send(sent.get(i));
    }
    Await.until(
        "all messages",
        () -> chunks.peerStreams.size() == 1 && chunks.peerStreams.get(0).received.size() == 31);
    assertThat(chunks.peerStreams.get(0).received.get(0))
        .isEqualTo(Map.entry(new ServerId("cs1"), listening));
    assertThat(chunks.peerStreams.get(0).received.subList(1, 31)).isEqualTo(sent);
    sent.forEach(chunks.peerStreams.get(0).answers);
    Await.until("all answers", () -> answers.size() == 30);
    assertThat(answers).isEqualTo(sent);
  }

  @Test
  void closingIsToldToBothSidesOnce() {
    FakeChunks chunks = new FakeChunks();
    ChunkApi.FrameStream stream = remote(chunks).mutate(answer -> {}, broken::add);
    stream.send(frame(1, bytes(10, 1)));
    stream.close();
    stream.close();
    Await.until("broken is told", () -> !broken.isEmpty());
    Await.until("server is told", () -> chunks.frameStreams.get(0).closed.get() == 1);
    assertThat(broken).containsExactly("closed: by this side");
    assertThat(chunks.frameStreams.get(0).received).hasSize(1);
    stream.send(frame(2, bytes(10, 2)));
    assertThat(stream.isReady()).isFalse();
  }

  @Test
  void aServerThatEndsAStreamSaysWhy() {
    FakeChunks chunks = new FakeChunks();
    ChunkApi.FrameStream stream = remote(chunks).mutate(answer -> {}, broken::add);
    stream.send(frame(1, bytes(10, 1)));
    Await.until("opened", () -> !chunks.frameStreams.isEmpty());
    chunks.frameStreams.get(0).end.accept("lease lost");
    Await.until("broken is told", () -> !broken.isEmpty());
    assertThat(broken).hasSize(1);
    assertThat(broken.get(0)).startsWith("refused: ").contains("lease lost");
    Await.until("closed once", () -> chunks.frameStreams.get(0).closed.get() == 1);
  }

  @Test
  void aKilledServerIsAResetToldOnce() {
    FakeChunks chunks = new FakeChunks();
    ChunkApi.FrameStream stream = remote(chunks).mutate(answer -> {}, broken::add);
    stream.send(frame(1, bytes(10, 1)));
    Await.until("opened", () -> !chunks.frameStreams.isEmpty());
    fixture.killServers();
    Await.until("broken is told", () -> !broken.isEmpty());
    assertThat(broken).hasSize(1);
    assertThat(broken.get(0)).startsWith("reset: 127.0.0.1:");
    Await.until("server's side is closed", () -> chunks.frameStreams.get(0).closed.get() == 1);
  }

  @Test
  void aStreamToNobodyIsAReset() throws Exception {
    ServerAddress nobody;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      nobody = new ServerAddress("127.0.0.1", socket.getLocalPort());
    }
    ChunkApi.PeerStream stream =
        new RemoteChunkServer(fixture.channels, nobody, 10 * SECOND)
            .peer(answer -> {}, broken::add);
    stream.introduce(new ServerId("cs1"), Map.of());
    Await.until("broken is told", () -> !broken.isEmpty());
    assertThat(broken.get(0)).startsWith("reset: " + nobody).contains("refused");
  }

  @Test
  void aClientThatIsKilledClosesTheServersSide() {
    FakeChunks chunks = new FakeChunks();
    ChunkApi.FrameStream stream = remote(chunks).mutate(answer -> {}, broken::add);
    stream.send(frame(1, bytes(10, 1)));
    Await.until("opened", () -> !chunks.frameStreams.isEmpty());
    fixture.killClient();
    Await.until("server's side is closed", () -> chunks.frameStreams.get(0).closed.get() == 1);
    Await.until("broken is told", () -> broken.size() == 1);
  }

  @Test
  void aFrameThatTheModelForbidsEndsTheStreamOnly() {
    FakeChunks chunks = new FakeChunks();
    RemoteChunkServer remote = remote(chunks);
    ChunkApi.PeerStream stream = remote.peer(answer -> {}, broken::add);
    stream.introduce(new ServerId("cs1"), Map.of());
    Await.until(
        "introduced",
        () -> !chunks.peerStreams.isEmpty() && !chunks.peerStreams.get(0).received.isEmpty());
    chunks.peerStreams.get(0).onReceived =
        message -> {
          throw new IllegalArgumentException("no such thing");
        };
    stream.send(new PeerMessage.Committed(new ChunkHandle(1), 1, 1));
    Await.until("broken is told", () -> !broken.isEmpty());
    assertThat(broken).containsExactly("refused: INVALID_ARGUMENT: no such thing");
    assertThat(remote.events(0, 1).join()).isEmpty();
  }

  @Test
  void aSenderIsHeldBackByTheServerAndToldWhenToContinue() {
    FakeChunks chunks = new FakeChunks();
    RemoteChunkServer remote = remote(chunks);
    ChunkApi.FrameStream stream = remote.mutate(answer -> {}, broken::add);
    AtomicInteger told = new AtomicInteger();
    stream.onReady(told::incrementAndGet);
    Await.until("opened", () -> !chunks.frameStreams.isEmpty() && stream.isReady());
    var server = chunks.frameStreams.get(0);
    server.onReceived = frame -> server.ready = frame.sequence() != 1;
    Frame first = frame(1, bytes(MIB, 1));
    stream.send(first);
    Await.until("the server is full", () -> !server.ready);
    int sent = 1;
    while (stream.isReady() && sent < BUFFERED_MIB) {
      stream.send(frame(++sent, first.payload()));
    }
    assertThat(sent).isLessThan(BUFFERED_MIB);
    int before = told.get();
    // These keep the stream blocked even if the buffers have taken a little more meanwhile.
    for (int extra = 0; extra < 8; extra++) {
      stream.send(frame(++sent, first.payload()));
    }
    assertThat(remote.events(0, 1).join()).as("another call passes").isEmpty();
    assertThat(server.received).hasSize(1);

    server.ready = true;
    server.readyTask.run();
    int total = sent;
    Await.until("all frames", () -> server.received.size() == total);
    Await.until("ready and told so", () -> stream.isReady() && told.get() > before);
    assertThat(server.received).allMatch(frame -> frame.payload().equals(first.payload()));
    assertThat(server.received).extracting(Frame::sequence).isSorted();
  }

  @Test
  void concurrentStreamsKeepTheirOwnOrder() {
    FakeChunks chunks = new FakeChunks();
    chunks.answersAtOnce = true;
    RemoteChunkServer remote = remote(chunks);
    List<List<Long>> answered = new ArrayList<>();
    List<ChunkApi.FrameStream> streams = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      List<Long> own = Collections.synchronizedList(new ArrayList<>());
      answered.add(own);
      streams.add(remote.mutate(answer -> own.add(answer.sequence()), broken::add));
    }
    ByteBuffer payload = copy(bytes(20_000, 1));
    for (int i = 1; i <= 100; i++) {
      Frame frame = frame(i, payload.slice(0, i * i * 2));
      streams.forEach(stream -> stream.send(frame));
    }
    Await.until("all answers", () -> answered.stream().allMatch(own -> own.size() == 100));
    assertThat(answered).allSatisfy(own -> assertThat(own).isSorted().doesNotHaveDuplicates());
    assertThat(broken).isEmpty();
  }

  @Test
  void aCopyBringsItsImageItsDataAndItsEnd() throws Exception {
    CopyServer server = new CopyServer();
    List<ChunkApi.CopyPart> parts = new CopyOnWriteArrayList<>();
    ChunkApi.CopyEnd end =
        remote(server)
            .copy(
                COPY,
                part ->
                    parts.add(
                        new ChunkApi.CopyPart(
                            part.image(), part.offset(), part.checksums(), copy(part.payload()))))
            .get(20, TimeUnit.SECONDS);
    assertThat(end).isEqualTo(server.end);
    assertThat(parts).isEqualTo(server.parts);
    assertThat(fixture.started.get(0).data.connections()).isEqualTo(fixture.direct ? 1 : 0);
  }

  private static ByteBuffer copy(ByteBuffer source) {
    return ByteBuffer.allocate(source.remaining()).put(source.duplicate()).flip();
  }

  /** Sends an image part and a data part. */
  private static final class CopyServer extends FakeChunks {
    final CopyEnd end = new CopyEnd(5, 6, Optional.empty());
    final List<CopyPart> parts =
        List.of(
            new CopyPart(true, 0, Checksums.NONE, bytes(100, 1)),
            new CopyPart(false, 64, Checksums.owning(new int[] {1, 2}), bytes(70_000, 2)));

    @Override
    public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> sink) {
      parts.forEach(sink);
      return CompletableFuture.completedFuture(end);
    }
  }

  /** Sends parts of 1 MiB while its sink is ready, until {@link #limit}. */
  private static final class Source extends FakeChunks {
    final AtomicInteger pushed = new AtomicInteger();
    final CompletableFuture<CopyEnd> end = new CompletableFuture<>();
    volatile int limit = 1_000;
    volatile boolean blocked;
    private final ByteBuffer payload = bytes(MIB, 1);

    @Override
    public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
      parts.onReady(() -> push(parts));
      push(parts);
      return end;
    }

    private synchronized void push(Sink<CopyPart> parts) {
      while (parts.isReady() && pushed.get() < limit) {
        parts.accept(new CopyPart(false, pushed.getAndIncrement(), Checksums.NONE, payload));
      }
      if (!parts.isOpen()) {
        end.completeExceptionally(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "gone"));
      } else if (pushed.get() >= limit) {
        end.complete(new CopyEnd(1, 1, Optional.empty()));
      } else {
        blocked = true;
      }
    }
  }

  /** Takes one part, and more only when allowed. */
  private static final class SlowSink implements ChunkApi.Sink<ChunkApi.CopyPart> {
    final List<Long> offsets = new CopyOnWriteArrayList<>();
    volatile int allowed = 1;
    volatile boolean open = true;
    volatile Runnable readyTask = () -> {};

    @Override
    public void accept(ChunkApi.CopyPart part) {
      offsets.add(part.offset());
    }

    @Override
    public boolean isReady() {
      return offsets.size() < allowed;
    }

    @Override
    public boolean isOpen() {
      return open;
    }

    @Override
    public void onReady(Runnable task) {
      readyTask = task;
    }
  }

  private CompletableFuture<ChunkApi.CopyEnd> blockedCopy(Source source, SlowSink sink) {
    RemoteChunkServer remote = remote(source);
    CompletableFuture<ChunkApi.CopyEnd> end = remote.copy(COPY, sink);
    Await.until("the source waits", () -> sink.offsets.size() == 1 && source.blocked);
    assertThat(remote.events(0, 1).join()).as("another call passes").isEmpty();
    assertThat(source.pushed.get()).isLessThan(BUFFERED_MIB);
    assertThat(sink.offsets).hasSize(1);
    assertThat(end).isNotDone();
    return end;
  }

  @Test
  void aSlowTargetHoldsTheSourceOfACopyBack() throws Exception {
    Source source = new Source();
    SlowSink sink = new SlowSink();
    CompletableFuture<ChunkApi.CopyEnd> end = blockedCopy(source, sink);
    source.limit = source.pushed.get() + 8;
    sink.allowed = Integer.MAX_VALUE;
    sink.readyTask.run();
    end.get(60, TimeUnit.SECONDS);
    assertThat(sink.offsets).hasSize(source.pushed.get()).isSorted();
  }

  @Test
  void aTargetThatGoesAwayStopsTheSourceOfACopy() {
    Source source = new Source();
    SlowSink sink = new SlowSink();
    CompletableFuture<ChunkApi.CopyEnd> end = blockedCopy(source, sink);
    sink.open = false;
    sink.readyTask.run();
    Await.until("the target is told", end::isCompletedExceptionally);
    Await.until("the source is told", source.end::isCompletedExceptionally);
  }

  @Test
  void aCopyFromAKilledServerIsUnreachable() {
    SlowSink sink = new SlowSink();
    Source source = new Source();
    CompletableFuture<ChunkApi.CopyEnd> end = blockedCopy(source, sink);
    fixture.killServers();
    Await.until("the source is told", source.end::isDone);
    sink.allowed = Integer.MAX_VALUE;
    sink.readyTask.run();
    assertThat(ChunkFixture.failure(end).code()).isEqualTo(ErrorCode.UNREACHABLE);
  }

  @Test
  void theErrorOfACopyArrivesUnchanged() {
    LeaseFsException error = ChunkFixture.failure(remote(new FakeChunks()).copy(COPY, part -> {}));
    assertThat(error.code()).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(error).hasMessage("no chunk 0x8");
  }

  @Test
  void aSourceThatDoesNotWaitIsCutOff() {
    CompletableFuture<Integer> pushed = new CompletableFuture<>();
    FakeChunks flood =
        new FakeChunks() {
          @Override
          public CompletableFuture<CopyEnd> copy(CopyRequest request, Sink<CopyPart> parts) {
            ByteBuffer payload = bytes(MIB, 1);
            int count = 0;
            for (; parts.isOpen() && count < 1_000; count++) {
              parts.accept(new CopyPart(false, 0, Checksums.NONE, payload));
            }
            pushed.complete(count);
            return new CompletableFuture<>();
          }
        };
    SlowSink sink = new SlowSink();
    CompletableFuture<ChunkApi.CopyEnd> end = remote(flood).copy(COPY, sink);
    Await.until("the source is stopped", pushed::isDone);
    assertThat(pushed.join()).isLessThan(BUFFERED_MIB);
    sink.allowed = Integer.MAX_VALUE;
    sink.readyTask.run();
    assertThat(ChunkFixture.failure(end)).hasMessageContaining("Copy was cut");
  }
}
