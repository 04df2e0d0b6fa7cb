package io.leasefs.server.rpc;

import static io.leasefs.common.fixture.PacketChecker.packet;
import static io.leasefs.server.rpc.ChunkFixture.CHUNK;
import static io.leasefs.server.rpc.ChunkFixture.bytes;
import static io.leasefs.server.rpc.ChunkFixture.failure;
import static io.leasefs.server.rpc.ChunkFixture.frame;
import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.channel.DataClient;
import io.leasefs.common.rpc.codec.ChunkMethods;
import io.leasefs.common.rpc.data.DataFormat;
import io.leasefs.common.rpc.data.DataFormat.PacketType;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.server.rpc.ChunkFixture.Server;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The choice of transport, pooled connections and invalid input on the data port. */
@Timeout(120)
class DataProtocolTest {
  private static final byte[] NONE = {};
  private static final DiskId DISK = new DiskId("d1");
  private static final byte[] OPEN_MUTATE =
      packet(PacketType.OPEN, ChunkMethods.MUTATE.getFullMethodName().getBytes(US_ASCII), NONE);

  private final ChunkFixture fixture = new ChunkFixture("test", true, null, null);
  private final List<String> broken = new CopyOnWriteArrayList<>();
  private volatile boolean syncWasDirect;
  private volatile List<SmallFiles.Chunk> storedDirectly = List.of();
  private volatile Supplier<CompletableFuture<Void>> syncResult =
      () -> CompletableFuture.completedFuture(null);
  private final FakeChunks chunks =
      new FakeChunks() {
        @Override
        public CompletableFuture<Void> sync(
            ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
          syncWasDirect = Thread.currentThread().getName().contains("-data");
          return syncResult.get();
        }

        @Override
        public CompletableFuture<Void> storeChunks(
            DiskId disk, List<SmallFiles.Chunk> batch, List<ServerId> chain) {
          if (Thread.currentThread().getName().contains("-data")) {
            storedDirectly = batch;
          }
          return CompletableFuture.completedFuture(null);
        }
      };

  DataProtocolTest() {
    chunks.answersAtOnce = true;
  }

  @AfterEach
  void stop() {
    fixture.close();
  }

  /** Opens a stream and waits for the answer to one frame of 10 bytes. */
  private ChunkApi.FrameStream write(Server server) {
    CompletableFuture<ChunkApi.NamedAnswer> answer = new CompletableFuture<>();
    ChunkApi.FrameStream stream =
        fixture
            .remote(server)
            .mutate(
                answer::complete,
                why -> {
                  broken.add(why);
                  answer.completeExceptionally(new AssertionError(why));
                });
    stream.send(frame(1, bytes(10, 1)));
    assertThat(answer.join().sequence()).isEqualTo(1);
    return stream;
  }

  private static void assertReceived(Server server, long direct, long grpc) {
    assertThat(List.of(server.endpoint.directBytes(), server.endpoint.grpcBytes()))
        .as("bytes over the data protocol and gRPC")
        .containsExactly(direct, grpc);
  }

  @Test
  void aServerThatOffersNoDataPortIsWrittenOverGrpc() {
    fixture.service = (port, server) -> port.offeredBy(server.endpoint);
    Server server = fixture.start(chunks);
    write(server);
    assertReceived(server, 0, 10);
  }

  @Test
  void aServerWithoutTheOfferServiceIsWrittenOverGrpc() {
    fixture.service = (port, server) -> server.endpoint;
    Server server = fixture.start(chunks);
    write(server);
    assertReceived(server, 0, 10);
  }

  /** An older server does not know the method; in secure mode it may deny it instead. */
  @ParameterizedTest
  @EnumSource(names = {"UNIMPLEMENTED", "PERMISSION_DENIED"})
  void aServerThatRefusesTheOfferIsWrittenOverGrpc(Status.Code code) {
    ServerServiceDefinition refusing =
        ServerServiceDefinition.builder(DirectReadServiceGrpc.SERVICE_NAME)
            .addMethod(
                DirectReadServiceGrpc.getOfferDataMethod(),
                (call, headers) -> {
                  call.close(code.toStatus(), new Metadata());
                  return new ServerCall.Listener<>() {};
                })
            .build();
    fixture.service =
        (port, server) ->
            new RpcService(server.endpoint.maxMessageBytes()) {
              @Override
              public List<ServerServiceDefinition> services() {
                return List.of(server.endpoint.services().get(0), refusing);
              }
            };
    Server server = fixture.start(chunks);
    write(server);
    assertReceived(server, 0, 10);
  }

  @Test
  void aClosedPortMeansGrpc() throws IOException {
    Server server = fixture.start(chunks);
    server.port.close();
    write(server);
    assertReceived(server, 0, 10);
  }

  @Test
  void streamsBeyondTheServersLimitUseGrpc() {
    fixture.maxConnections = 1;
    Server server = fixture.start(chunks);
    write(server);
    write(server);
    assertReceived(server, 10, 10);
    assertThat(server.data.connections()).isEqualTo(1);
  }

  @Test
  void streamsBeyondTheClientsLimitUseGrpcAndConnectionsAreReused() {
    Server server = fixture.start(chunks);
    int limit = DataClient.MAX_CONNECTIONS;
    List<ChunkApi.FrameStream> streams = new ArrayList<>();
    for (int i = 0; i <= limit; i++) {
      streams.add(write(server));
    }
    assertReceived(server, 10L * limit, 10);
    streams.get(0).close();
    Await.until("the first stream ends", () -> broken.size() == 1);
    write(server);
    assertReceived(server, 10L * limit + 10, 10);
    assertThat(server.data.connections()).isEqualTo(limit);
  }

  @Test
  void aRestartedServerIsReachedOnItsNewPort() {
    Server old = fixture.start(chunks);
    write(old);
    old.kill();
    Await.until("the stream breaks", () -> broken.size() == 1);
    fixture.listenAt = old.address;
    Await.until("the port is free", () -> succeeds(() -> fixture.start(chunks)));
    Server restarted = fixture.started.get(1);
    Await.until(
        "gRPC reconnects", () -> succeeds(() -> fixture.remote(restarted).events(0, 1).join()));
    write(restarted);
    assertReceived(restarted, 10, 0);
  }

  private static boolean succeeds(Supplier<?> attempt) {
    try {
      return attempt.get() != null;
    } catch (RuntimeException e) {
      return false;
    }
  }

  private static CompletableFuture<Void> sync(RemoteChunkServer remote) {
    return remote.sync(CHUNK, 1, Optional.empty(), ChunkPosition.NONE);
  }

  /** Returns once a pooled connection has carried a sync. */
  private RemoteChunkServer pooled(Server server) {
    RemoteChunkServer remote = fixture.remote(server);
    Await.until("a direct sync", () -> sync(remote).thenApply(done -> syncWasDirect).join());
    return remote;
  }

  @Test
  void syncsAndTheirErrorsShareOnePooledConnection() {
    Server server = fixture.start(chunks);
    write(server).close();
    Await.until("the stream ends", () -> broken.size() == 1);
    RemoteChunkServer remote = fixture.remote(server);
    for (ErrorCode code : List.of(ErrorCode.NOT_FOUND, ErrorCode.NOT_PRIMARY, ErrorCode.BUSY)) {
      syncResult = () -> CompletableFuture.failedFuture(new LeaseFsException(code, "no", "retry"));
      LeaseFsException direct = failure(sync(remote));
      assertThat(syncWasDirect).isTrue();
      assertThat(direct.code()).isEqualTo(code);
      assertThat(direct).hasMessage("no");
      syncResult = () -> CompletableFuture.runAsync(() -> {});
      sync(remote).join();
      assertThat(syncWasDirect).isTrue();
    }
    assertThat(server.data.connections()).isEqualTo(1);
  }

  @Test
  void theLargestBatchOfSmallChunksFitsOnePacket() {
    Server server = fixture.start(chunks);
    List<SmallFiles.Chunk> batch = new ArrayList<>();
    for (int i = 0; i < SmallFiles.MAX_BATCH; i++) {
      ChunkSpec spec =
          new ChunkSpec(
              new ChunkHandle(Long.MAX_VALUE - i),
              new FileId(Long.MAX_VALUE - i),
              1 << 30,
              Durability.SYNCED);
      batch.add(
          new SmallFiles.Chunk(
              spec,
              i,
              ByteBuffer.allocate(SmallFiles.MAX_BATCH_BYTES / SmallFiles.MAX_BATCH),
              /* sync= */ false));
    }
    ChunkApi remote = fixture.remote(server);
    Await.until(
        "a batch uses the data port",
        () -> {
          remote.storeChunks(DISK, batch, List.of()).join();
          return !storedDirectly.isEmpty();
        });
    assertThat(storedDirectly).isEqualTo(batch);
  }

  @Test
  void aCancelledSyncClosesItsConnection() {
    Server server = fixture.start(chunks);
    write(server).close();
    Await.until("the stream ends", () -> broken.size() == 1);
    CompletableFuture<Void> late = new CompletableFuture<>();
    syncResult = () -> late;
    assertThat(sync(new RemoteChunkServer(fixture.channels, server.address, 1)).cancel(false))
        .isTrue();
    Await.until("the connection is closed", () -> server.data.connections() == 0);
    late.complete(null);
    syncResult = () -> late;
    pooled(server);
  }

  @Test
  void aSyncAtAKilledServerIsUnreachable() {
    Server server = fixture.start(chunks);
    RemoteChunkServer remote = pooled(server);
    syncResult =
        () -> {
          server.loops.close();
          return new CompletableFuture<>();
        };
    assertThat(failure(sync(remote)).code()).isEqualTo(ErrorCode.UNREACHABLE);
  }

  private Socket connect(Server server, boolean rightToken) throws IOException {
    DirectReadOffer offer =
        ChunkFixture.offer(
            fixture.channels, server.address, DirectReadServiceGrpc.getOfferDataMethod());
    byte[] token = offer.getToken().toByteArray();
    token[token.length - 1] ^= (byte) (rightToken ? 0 : 1);
    Socket socket = new Socket(server.address.host(), offer.getPort());
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(DataFormat.PREFACE);
    socket.getOutputStream().write(token);
    assertThat(socket.getInputStream().read()).isEqualTo(rightToken ? 1 : -1);
    return socket;
  }

  @Test
  void idleConnectionsInEverySlotLockNobodyOut() throws IOException {
    fixture.maxConnections = 2;
    Server server = fixture.start(chunks);
    try (Socket _ = connect(server, true);
        Socket _ = connect(server, true)) {
      write(server);
      assertReceived(server, 0, 10);
    }
    Await.until("the slots are free", () -> server.data.connections() == 0);
  }

  @Test
  void aWrongPortTokenIsRefusedAndFreesItsSlot() throws IOException {
    fixture.maxConnections = 1;
    Server server = fixture.start(chunks);
    connect(server, false).close();
    Await.until("the slot is free", () -> server.data.connections() == 0);
    write(server);
    assertReceived(server, 10, 0);
  }

  @Test
  void otherMethodsAreNotServedOnTheDataPort() throws IOException {
    try (Socket socket = connect(fixture.start(chunks), true)) {
      byte[] name = ChunkMethods.READ.getFullMethodName().getBytes(US_ASCII);
      socket.getOutputStream().write(packet(PacketType.OPEN, name, NONE));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      int headerBytes = 0;
      while (headerBytes == 0) { // Skips pings.
        headerBytes = (int) (in.readLong() >>> 32) & 0xffffff;
      }
      assertThat(com.google.rpc.Status.parseFrom(in.readNBytes(headerBytes)).getCode())
          .isEqualTo(Status.Code.UNIMPLEMENTED.value());
    }
  }

  @Test
  void anInvalidPacketClosesTheConnectionAndItsStream() throws IOException {
    Server server = fixture.start(chunks);
    int lent = PayloadPool.buffersInUse();
    List<byte[]> invalid =
        List.of(
            OPEN_MUTATE,
            packet(PacketType.CLOSE, NONE, NONE),
            packet(PacketType.MESSAGE, new byte[] {-1}, new byte[10_000]),
            new byte[8]);
    for (byte[] packet : invalid) {
      try (Socket socket = connect(server, true)) {
        socket.getOutputStream().write(OPEN_MUTATE);
        socket.getOutputStream().write(packet);
        socket.getInputStream().readAllBytes();
      }
    }
    Await.until(
        "all streams are closed",
        () -> chunks.frameStreams.stream().allMatch(stream -> stream.closed.get() == 1));
    Await.until("all slots are free", () -> server.data.connections() == 0);
    assertThat(chunks.frameStreams).hasSameSizeAs(invalid);
    assertThat(PayloadPool.buffersInUse()).isLessThanOrEqualTo(lent);
  }
}
