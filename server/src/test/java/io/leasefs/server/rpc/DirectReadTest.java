package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.stub.ClientCalls;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.api.DirectReads.RangeReader;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DirectReadClient;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.DirectOffer;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadOfferRequest;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.server.rpc.direct.DirectPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class DirectReadTest {
  private static final ServerAddress ANY = new ServerAddress("127.0.0.1", 0);
  private static final long PATIENT = TimeUnit.SECONDS.toNanos(100);
  private static final int LENGTH = 2_500_123;

  private final byte[] content = new byte[LENGTH];
  private final Servers servers = new Servers("test-server", 1);
  private final Channels channels = new Channels("test-client", 1);
  private final DirectReadClient client =
      new DirectReadClient(channels, at -> new RemoteChunkServer(channels, at, PATIENT));
  private final DirectPort server;
  private final ServerAddress address;
  private final Set<Thread> connections = ConcurrentHashMap.newKeySet();
  private volatile DirectReads.Provider provider = (range, reply) -> send(content, range, reply);

  DirectReadTest() throws Exception {
    new Random(1).nextBytes(content);
    server = new DirectPort(ANY, 128, (range, reply) -> provider.serve(range, reply), null);
    address =
        servers.listen(
            ANY, server.offeredBy(new ChunkServerEndpoint(new FakeChunks(), Optional.empty())));
  }

  @BeforeEach
  @Timeout(120)
  void negotiate() throws InterruptedException {
    while (!client.isOffered(address)) {
      Thread.sleep(2);
    }
  }

  @AfterEach
  void stop() throws IOException {
    client.close();
    channels.close();
    servers.close();
    server.close();
  }

  private boolean send(byte[] stored, ChunkRange range, DirectReads.RangeReply reply)
      throws IOException {
    connections.add(Thread.currentThread());
    int from = (int) range.offset();
    int length = (int) range.end() - from;
    reply.send(
        Checksums.of(ByteBuffer.wrap(content, from, length), Frame.PIECE),
        ByteBuffer.wrap(stored, from, length));
    return true;
  }

  private static ChunkRange range(long from, long end) {
    return new ChunkRange(new ChunkHandle(1), new ChunkSeal(2, LENGTH, 0), from, end);
  }

  private RangeReader open(long from, long end) {
    return Objects.requireNonNull(client.open(address, range(from, end), PATIENT));
  }

  private void assertReads(int from, int end, int step, int ahead) throws IOException {
    ByteBuffer all = ByteBuffer.allocate(end - from + step);
    try (RangeReader reader = open(from, end)) {
      while (all.position() < end - from) {
        reader.read(all.limit(all.position() + step), ahead);
      }
    }
    assertThat(all.flip()).isEqualTo(ByteBuffer.wrap(content, from, end - from));
  }

  @Test
  void readsAnyRangeInAnyStepsOverOneConnection() throws IOException {
    Random random = new Random(2);
    for (int i = 0; i < 100; i++) {
      int from = random.nextInt(LENGTH) & -(1 << random.nextInt(22));
      int end = Math.min(LENGTH, from + (1 << random.nextInt(23)) + random.nextInt(2));
      assertReads(from, end, 777 << random.nextInt(13), random.nextInt(3) << random.nextInt(23));
    }
    assertThat(connections).hasSize(1);
  }

  @Test
  void aBatchEndsAtTheFirstRefusalAndDoesNotReachTheNextReader() throws IOException {
    List<ChunkRange> ranges =
        IntStream.range(0, 40)
            .mapToObj(i -> range(i, i + Math.max(1, Frame.PIECE >> i % 20)))
            .toList();
    List<ChunkRange> received = new ArrayList<>();
    BiConsumer<ChunkRange, byte[]> receiver =
        (range, bytes) -> {
          assertThat(bytes)
              .isEqualTo(Arrays.copyOfRange(content, (int) range.offset(), (int) range.end()));
          received.add(range);
        };
    client.readBatch(address, ranges, PATIENT, receiver);
    assertThat(received).isEqualTo(ranges);
    assertReads(5, 100_000, 1_000, 0);
    assertThat(connections).hasSize(1);

    received.clear();
    provider = (range, reply) -> range.offset() != 3 && send(content, range, reply);
    assertThatThrownBy(() -> client.readBatch(address, ranges, PATIENT, receiver))
        .isInstanceOf(IOException.class);
    assertThat(received).isEqualTo(ranges.subList(0, 3));
    assertReads(5, 100_000, 1_000, 0);
  }

  @Test
  void abandonedReadAheadDoesNotReachTheNextReader() throws IOException {
    try (RangeReader reader = open(0, LENGTH)) {
      reader.read(ByteBuffer.allocate(1), Frame.PIECE);
    }
    assertReads(0, Frame.PIECE, 1000, 0);
  }

  @Test
  void corruptBlockNeverReachesTheTarget() {
    byte[] corrupt = content.clone();
    corrupt[Frame.PIECE + 5] ^= 1;
    provider = (range, reply) -> send(corrupt, range, reply);
    ByteBuffer target = ByteBuffer.allocate(3 * Frame.PIECE);
    try (RangeReader reader = open(0, LENGTH)) {
      assertThatThrownBy(() -> reader.read(target, 0)).hasMessageContaining("checksum");
    }
    assertThat(target.position()).isEqualTo(Frame.PIECE);
    assertThat(target).isEqualTo(ByteBuffer.allocate(2 * Frame.PIECE));
  }

  @Test
  void refusalKeepsTheOffer() {
    provider = (range, reply) -> false;
    assertThatThrownBy(() -> assertReads(0, 1, 1, 0)).hasMessageContaining("refused");
    assertThat(client.isOffered(address)).isTrue();
  }

  @Test
  void silentServerTimesOut() throws IOException {
    assertReads(0, 1, 1, 0);
    provider = (range, reply) -> true;
    try (RangeReader reader =
        Objects.requireNonNull(client.open(address, range(0, 1), 1_000_000))) {
      assertThatThrownBy(() -> reader.read(ByteBuffer.allocate(1), 0))
          .isInstanceOf(SocketTimeoutException.class);
    }
  }

  @Test
  void connectionsAreBoundedAndLeakedOnesAreReclaimed() throws IOException {
    RangeReader leaked = open(0, 1);
    for (int i = 1; i < DirectReadClient.MAX_CONNECTIONS; i++) {
      leaked = open(0, 1);
    }
    assertThat(client.open(address, range(0, 1), PATIENT)).isNull();
    client.sweep();
    client.sweep();
    assertReads(0, 1, 1, 0);
    RangeReader resumed = leaked;
    assertThatThrownBy(() -> resumed.read(ByteBuffer.allocate(1), 0))
        .isInstanceOf(IOException.class);
    assertThat(client.isOffered(address)).as("other readers keep the offer").isTrue();
  }

  @Test
  void atTheLimitOnlyAnIdleConnectionIsEvicted() throws Exception {
    AtomicLong now = new AtomicLong();
    CountDownLatch serving = new CountDownLatch(1);
    CompletableFuture<Void> disk = new CompletableFuture<>();
    DirectReads.Provider blocking =
        (range, reply) -> {
          serving.countDown();
          disk.join();
          return false;
        };
    try (DirectPort small = new DirectPort(ANY, 2, blocking, null)) {
      small.clock = now::get;
      DirectReadOffer offer =
          ChunkFixture.offer(
              channels,
              servers.listen(
                  ANY,
                  small.offeredBy(new ChunkServerEndpoint(new FakeChunks(), Optional.empty()))),
              DirectReadServiceGrpc.getOfferMethod());
      ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.REQUEST_BYTES);
      DirectReadFormat.putRequest(request, offer.getToken().toByteArray(), range(0, 1));
      try (Socket busy = new Socket(ANY.host(), offer.getPort())) {
        busy.getOutputStream().write(request.array());
        serving.await();
        now.incrementAndGet();
        try (Socket idle = new Socket(ANY.host(), offer.getPort());
            Socket early = new Socket(ANY.host(), offer.getPort())) {
          assertThat(early.getInputStream().read()).isEqualTo(-1);
          now.addAndGet(TimeUnit.SECONDS.toNanos(1));
          try (Socket late = new Socket(ANY.host(), offer.getPort())) {
            assertThat(idle.getInputStream().read()).isEqualTo(-1);
            late.getOutputStream().write(request.array());
            disk.complete(null);
            for (Socket served : List.of(busy, late)) {
              assertThat(served.getInputStream().readNBytes(DirectReadFormat.HEADER_BYTES))
                  .hasSize(DirectReadFormat.HEADER_BYTES);
            }
          }
        }
      }
    } finally {
      disk.complete(null);
    }
  }

  @Test
  void serverWithoutDirectReadsIsNotTakenForTheWrongServer() {
    ServerAddress plain =
        servers.listen(ANY, new ChunkServerEndpoint(new FakeChunks(), Optional.empty()));
    var call =
        new RemoteChunkServer(channels, plain, PATIENT, new ServerId("cs1"), "")
            .calls()
            .call(DirectReadServiceGrpc.getOfferMethod(), CallOptions.DEFAULT);
    assertThatThrownBy(
            () -> ClientCalls.blockingUnaryCall(call, DirectReadOfferRequest.getDefaultInstance()))
        .hasMessageStartingWith("UNIMPLEMENTED");
  }

  @Test
  void wrongTokensAndInvalidRangesAreRejected() {
    byte[] token = new byte[DirectReadFormat.TOKEN_BYTES];
    ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.REQUEST_BYTES);
    for (ChunkRange bad :
        List.of(range(-1, 1), range(1, 1), range(0, LENGTH), range(LENGTH, LENGTH + 1))) {
      DirectReadFormat.putRequest(request.clear(), token, bad);
      assertThatThrownBy(() -> DirectReadFormat.getRequest(request.flip(), token))
          .hasMessageContaining("invalid read");
    }
    DirectReadFormat.putRequest(request.clear(), Arrays.copyOf(content, token.length), range(0, 1));
    assertThatThrownBy(() -> DirectReadFormat.getRequest(request.flip(), token))
        .hasMessage("wrong token");
  }

  @Test
  void offerIsIgnoredBehindAddressTranslation() throws IOException {
    byte[] ip = {127, 0, 0, 1};
    InetSocketAddress dialed = new InetSocketAddress(InetAddress.getByAddress(ip), 9810);
    DirectReadOffer offer =
        DirectReadOffer.newBuilder()
            .setPort(1)
            .setToken(ByteString.copyFrom(content, 0, DirectReadFormat.TOKEN_BYTES))
            .setCalledIp(ByteString.copyFrom(ip))
            .setCalledPort(9810)
            .build();
    assertThat(DirectOffer.isUsable(offer, dialed)).isTrue();
    assertThat(DirectOffer.isUsable(offer.toBuilder().setCalledPort(9811).build(), dialed))
        .isFalse();
    ip[3] = 2;
    assertThat(
            DirectOffer.isUsable(
                offer.toBuilder().setCalledIp(ByteString.copyFrom(ip)).build(), dialed))
        .isFalse();
  }

  private CompletableFuture<Boolean> readInBackground(int from, ByteBuffer target) {
    return Objects.requireNonNull(
        client.readInBackground(
            address,
            range(from, from + target.remaining()),
            bytes -> {
              target.put(bytes);
              return true;
            }));
  }

  @Test
  void backgroundReadsDeliverAnyRangesAndStopBeforeACorruptBlock() throws IOException {
    Random random = new Random(3);
    List<Runnable> checks = new ArrayList<>();
    for (int i = 0; i < 20; i++) {
      int from = random.nextInt(LENGTH) & -(1 << random.nextInt(22));
      ByteBuffer target = ByteBuffer.allocate(Math.min(LENGTH - from, 1 << random.nextInt(15, 21)));
      CompletableFuture<Boolean> read = readInBackground(from, target);
      checks.add(() -> {
        assertThat(read.join()).isTrue();
        assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(content, from, target.capacity()));
      });
    }
    checks.forEach(Runnable::run);
    assertReads(5, 100_000, 1_000, 0);

    byte[] corrupt = content.clone();
    corrupt[Frame.PIECE + 5] ^= 1;
    provider = (range, reply) -> send(corrupt, range, reply);
    ByteBuffer target = ByteBuffer.allocate(3 * Frame.PIECE);
    assertThat(readInBackground(0, target).join()).isFalse();
    assertThat(target.position()).isEqualTo(Frame.PIECE);
  }
}
