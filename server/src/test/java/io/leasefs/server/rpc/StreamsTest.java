package io.leasefs.server.rpc;

import static io.leasefs.server.rpc.ChunkFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasefs.common.api.Acknowledgement;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.Erasure;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.ProbeAnswer;
import io.leasefs.common.api.Registration;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.edge.Scheduler;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.fixture.RandomValues;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.peer.FailureDetector;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Reads and heartbeats, which only gRPC carries. */
class StreamsTest {
  private static final ServerAddress ANY = new ServerAddress("127.0.0.1", 0);
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);
  private static final int MIB = 1 << 20;

  private final Servers servers = new Servers("test-server", 1);
  private final Channels channels = new Channels("test-client", 1);
  private final List<String> broken = new CopyOnWriteArrayList<>();

  @AfterEach
  void stop() {
    channels.close();
    servers.close();
  }

  private RemoteChunkServer remote(ChunkApi chunks) {
    return new RemoteChunkServer(
        channels,
        servers.listen(ANY, new ChunkServerEndpoint(chunks, Optional.empty())),
        10 * SECOND);
  }

  // ---- reads

  private static ChunkApi.ReadRequest request(long length) {
    return new ChunkApi.ReadRequest(
        new ChunkHandle(8), 1, Optional.empty(), 0, length, ChunkApi.ReadMode.DEFAULT);
  }

  /** Serves zeros in parts of 1 MiB, as its sink allows. */
  private static final class Producer extends FakeChunks {
    final AtomicLong pushed = new AtomicLong();
    final CompletableFuture<Void> gaveUp = new CompletableFuture<>();

    @Override
    public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
      CompletableFuture<ReadEnd> end = new CompletableFuture<>();
      Runnable step = () -> push(request, parts, end);
      parts.onReady(step);
      step.run();
      return end;
    }

    private synchronized void push(
        ReadRequest request, Sink<ReadPart> parts, CompletableFuture<ReadEnd> end) {
      while (parts.isReady() && pushed.get() < request.lengthBytes()) {
        ByteBuffer payload = bytes(MIB, pushed.get());
        parts.accept(new ReadPart(pushed.get(), Checksums.of(payload, Frame.PIECE), payload));
        pushed.addAndGet(MIB);
      }
      if (!parts.isOpen()) {
        gaveUp.complete(null);
        end.completeExceptionally(new LeaseFsException(ErrorCode.OUTCOME_UNKNOWN, "gone"));
      } else if (pushed.get() >= request.lengthBytes()) {
        end.complete(new ReadEnd(pushed.get(), 1, false));
      }
    }
  }

  @Test
  void partsComeInOrderThenTheEnd() throws Exception {
    List<Long> offsets = new ArrayList<>();
    ChunkApi.ReadEnd end =
        remote(new Producer())
            .read(
                request(20L * MIB),
                part -> {
                  assertThat(part.checksums().match(part.payload(), Frame.PIECE)).isTrue();
                  offsets.add(part.offset());
                })
            .get(20, TimeUnit.SECONDS);
    assertThat(end).isEqualTo(new ChunkApi.ReadEnd(20L * MIB, 1, false));
    assertThat(offsets).hasSize(20).isSorted();
  }

  @Test
  void aReadsErrorArrivesAsSuch() throws Exception {
    ExecutionException e =
        catchThrowableOfType(
            ExecutionException.class,
            () -> remote(new FakeChunks()).read(request(1), part -> {}).get(10, TimeUnit.SECONDS));
    assertThat(e.getCause())
        .isInstanceOfSatisfying(
            LeaseFsException.class, told -> assertThat(told.code()).isEqualTo(ErrorCode.NOT_FOUND))
        .hasMessage("no chunk 0x8");
  }

  /** A reader that takes parts only when allowed. */
  private static final class SlowSink implements ChunkApi.Sink<ChunkApi.ReadPart> {
    final AtomicInteger taken = new AtomicInteger();
    volatile int allowed;
    volatile boolean open = true;
    volatile Runnable readyTask = () -> {};

    @Override
    public void accept(ChunkApi.ReadPart part) {
      taken.incrementAndGet();
    }

    @Override
    public boolean isReady() {
      return taken.get() < allowed;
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

  @Test
  void aSlowReaderHoldsTheProducerBack() throws Exception {
    Producer producer = new Producer();
    SlowSink sink = new SlowSink();
    sink.allowed = 1;
    RemoteChunkServer remote = remote(producer);
    CompletableFuture<ChunkApi.ReadEnd> end = remote.read(request(64L * MIB), sink);
    Await.until("first part", () -> sink.taken.get() == 1);
    // two whole calls go past it on the same connection
    remote.events(0, 1).join();
    remote.events(0, 1).join();
    assertThat(producer.pushed.get()).isLessThan(8L * MIB);
    assertThat(end).isNotDone();
    sink.allowed = 1000;
    sink.readyTask.run();
    assertThat(end.get(20, TimeUnit.SECONDS).committedLength()).isEqualTo(64L * MIB);
    assertThat(sink.taken).hasValue(64);
  }

  @Test
  void aReaderThatGoesAwayStopsTheProducer() {
    Producer producer = new Producer();
    SlowSink sink = new SlowSink();
    sink.allowed = 1;
    CompletableFuture<ChunkApi.ReadEnd> end = remote(producer).read(request(64L * MIB), sink);
    Await.until("first part", () -> sink.taken.get() == 1);
    sink.open = false;
    sink.readyTask.run();
    Await.until("reader is told", end::isCompletedExceptionally);
    Await.until("producer is told", producer.gaveUp::isDone);
    assertThat(producer.pushed.get()).isLessThan(8L * MIB);
  }

  @Test
  void aProducerThatDoesNotWaitIsCutOff() {
    CompletableFuture<Integer> pushed = new CompletableFuture<>();
    FakeChunks flood =
        new FakeChunks() {
          @Override
          public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
            ByteBuffer payload = bytes(MIB, 1);
            int count = 0;
            while (parts.isOpen() && count < 1000) {
              parts.accept(new ReadPart(0, Checksums.NONE, payload));
              count++;
            }
            pushed.complete(count);
            return CompletableFuture.completedFuture(new ReadEnd(count, 1, false));
          }
        };
    SlowSink sink = new SlowSink();
    CompletableFuture<ChunkApi.ReadEnd> end = remote(flood).read(request(1), sink);
    Await.until("producer is stopped", pushed::isDone);
    assertThat(pushed.join()).isLessThan(20);
    sink.allowed = 1000;
    sink.readyTask.run();
    Await.until("cut", end::isDone);
    assertThat(end)
        .failsWithin(1, TimeUnit.SECONDS)
        .withThrowableOfType(ExecutionException.class)
        .withMessageContaining("Read was cut");
  }

  @Test
  void aReadFromAStalledDiskIsTimedOutAndCancelled() {
    CompletableFuture<ChunkApi.Sink<ChunkApi.ReadPart>> served = new CompletableFuture<>();
    FakeChunks stalled =
        new FakeChunks() {
          @Override
          public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
            parts.accept(new ReadPart(0, Checksums.NONE, ByteBuffer.allocate(1)));
            served.complete(parts);
            return new CompletableFuture<>();
          }

          @Override
          public CompletableFuture<ProbeAnswer> probe(Optional<ServerId> from) {
            return CompletableFuture.completedFuture(ProbeAnswer.DISK_STALLED);
          }
        };
    ServerAddress at = servers.listen(ANY, new ChunkServerEndpoint(stalled, Optional.empty()));
    RemoteChunkServer remote = new RemoteChunkServer(channels, at, 60 * SECOND);
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    // The detector's time starts with the first part.
    Scheduler ticks =
        (nanos, task) -> {
          var _ =
              arrived.thenRun(() ->
                  CompletableFuture.delayedExecutor(nanos, TimeUnit.NANOSECONDS).execute(task));
          return () -> {};
        };
    assertThat(remote.probe(Optional.empty()).join()).isEqualTo(ProbeAnswer.DISK_STALLED);
    assertThat(remote.receivedBytes()).isZero();
    CompletableFuture<ChunkApi.ReadEnd> end =
        new FailureDetector(ticks, Optional.empty())
            .monitor(at, remote)
            .read(request(9), _ -> arrived.complete(true));
    Await.until("cancelled", () -> end.isDone() && !served.join().isOpen());
    assertThat(remote.receivedBytes()).isPositive();
    assertThat(end.exceptionNow()).hasMessage(at + " has a stalled disk");
  }

  @Test
  void aReadOfAKilledServerIsUnreachable() {
    FakeChunks silent =
        new FakeChunks() {
          @Override
          public CompletableFuture<ReadEnd> read(ReadRequest request, Sink<ReadPart> parts) {
            parts.accept(new ReadPart(0, Checksums.NONE, ByteBuffer.allocate(1)));
            return new CompletableFuture<>();
          }
        };
    List<ChunkApi.ReadPart> parts = new CopyOnWriteArrayList<>();
    CompletableFuture<ChunkApi.ReadEnd> end = remote(silent).read(request(9), parts::add);
    Await.until("first part", () -> parts.size() == 1);
    servers.close();
    Await.until("failed", end::isDone);
    assertThat(end)
        .failsWithin(1, TimeUnit.SECONDS)
        .withThrowableOfType(ExecutionException.class)
        .withCauseInstanceOf(LeaseFsException.class)
        .withMessageContaining("cannot reach 127.0.0.1:");
  }

  // ---- heartbeats

  /** A master that keeps its heartbeats. */
  private static final class FakeCluster implements ClusterApi {
    final List<Heartbeat.Request> requests = new CopyOnWriteArrayList<>();
    final AtomicInteger closed = new AtomicInteger();
    volatile Consumer<Heartbeat.Response> responses = response -> {};

    @Override
    public CompletableFuture<Registration.Response> register(Registration.Request request) {
      return new CompletableFuture<>();
    }

    @Override
    public HeartbeatStream heartbeat(
        Consumer<Heartbeat.Response> responses, Consumer<String> broken) {
      this.responses = responses;
      return new HeartbeatStream() {
        @Override
        public void send(Heartbeat.Request request) {
          requests.add(request);
        }

        @Override
        public void close() {
          closed.incrementAndGet();
        }
      };
    }

    @Override
    public CompletableFuture<Optional<Erasure.Reconstruction>> reconstruction(
        ChunkHandle chunk, ServerId server) {
      return CompletableFuture.completedFuture(Optional.empty());
    }

    @Override
    public CompletableFuture<Long> permit(Acknowledgement acknowledgement) {
      return CompletableFuture.completedFuture(0L);
    }

    @Override
    public CompletableFuture<SmallFiles.Reservation> findReservation(ChunkHandle chunk) {
      return CompletableFuture.failedFuture(new LeaseFsException(ErrorCode.NOT_FOUND, "none"));
    }
  }

  private ServerAddress master(ClusterApi cluster) {
    return servers.listen(
        ANY, new MasterServer(none(MasterApi.class), none(AdminApi.class), cluster));
  }

  private static <T> T none(Class<T> api) {
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api},
            (proxy, method, arguments) -> new CompletableFuture<>()));
  }

  @Test
  void heartbeatsAndTheirResponsesArriveUnchanged() {
    FakeCluster cluster = new FakeCluster();
    List<Heartbeat.Response> responses = new CopyOnWriteArrayList<>();
    ClusterApi.HeartbeatStream stream =
        new RemoteMaster(channels, master(cluster), SECOND).heartbeat(responses::add, broken::add);
    RandomValues random = new RandomValues(11);
    List<Heartbeat.Request> sent = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      sent.add(random.next(Heartbeat.Request.class));
      stream.send(sent.get(i));
    }
    Await.until("all requests", () -> cluster.requests.size() == 20);
    assertThat(cluster.requests).isEqualTo(sent);
    Consumer<Heartbeat.Response> back = cluster.responses;
    List<Heartbeat.Response> given = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      given.add(random.next(Heartbeat.Response.class));
      back.accept(given.get(i));
    }
    Await.until("all responses", () -> responses.size() == 20);
    assertThat(responses).isEqualTo(given);
    stream.close();
    Await.until("closed", () -> cluster.closed.get() == 1 && broken.size() == 1);
  }

  @Test
  void aKilledMasterBreaksTheHeartbeatAsAReset() {
    FakeCluster cluster = new FakeCluster();
    ClusterApi.HeartbeatStream stream =
        new RemoteMaster(channels, master(cluster), SECOND).heartbeat(response -> {}, broken::add);
    stream.send(new RandomValues(1).next(Heartbeat.Request.class));
    Await.until("a request", () -> cluster.requests.size() == 1);
    servers.close();
    Await.until("broken is told", () -> !broken.isEmpty());
    assertThat(broken).hasSize(1);
    assertThat(broken.get(0)).startsWith("reset: ");
  }
}
