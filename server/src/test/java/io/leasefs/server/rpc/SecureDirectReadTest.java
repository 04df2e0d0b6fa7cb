package io.leasefs.server.rpc;

import static io.leasefs.server.certs.CertificateAuthority.LOOPBACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.CallOptions;
import io.grpc.ServerServiceDefinition;
import io.grpc.stub.ClientCalls;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.api.DirectReads.AccessTokens;
import io.leasefs.common.api.DirectReads.ChunkRange;
import io.leasefs.common.api.DirectReads.RangeReader;
import io.leasefs.common.api.Frame;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.edge.DiskFile;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.DirectReadClient;
import io.leasefs.common.rpc.DirectReadConnection;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.data.DirectReadFormat;
import io.leasefs.common.rpc.data.FramedSocket;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadOfferRequest;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.server.certs.CertificateAuthority;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.server.rpc.direct.DirectPort;
import io.leasefs.server.rpc.direct.DirectReadSecurity;
import io.leasefs.server.rpc.direct.SecureReadBuffers;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.AuditEvent;
import io.leasefs.server.security.TokenSigner;
import io.leasefs.server.security.TokenVerifier;
import io.leasefs.server.threads.SecureRandomSource;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The direct-read port with mutual TLS. It is in this module because it issues certificates. */
@Timeout(120)
class SecureDirectReadTest {
  private static final ServerAddress ANY = new ServerAddress("127.0.0.1", 0);
  private static final Identity ETL = new Identity("etl", Role.USER);
  private static final Identity ANALYST = new Identity("analyst", Role.USER);
  private static final Identity CS1 = new Identity("cs1", Role.CHUNKSERVER);
  private static final ChunkHandle CHUNK = new ChunkHandle(1);
  private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");
  private static final Instant FUTURE = Instant.parse("2120-01-01T00:00:00Z");
  private static final long PATIENT = TimeUnit.SECONDS.toNanos(100);
  private static final long TOKEN_TTL = 1_000;
  private static final int LENGTH = 2_500_123;
  private static final int MAX_CALLS = 3;
  private static final int MAX_CONNECTIONS = 16;

  private final byte[] content = new byte[LENGTH];
  private final AtomicLong tokenClock = new AtomicLong();
  private final TokenSigner signer =
      new TokenSigner(TOKEN_TTL, new SecureRandomSource(), tokenClock::get);
  private final TokenVerifier verifier = new TokenVerifier(tokenClock::get);
  private final AccessControl access = new AccessControl(MAX_CALLS);
  private final List<AuditEvent> audit = new CopyOnWriteArrayList<>();
  private final Set<Thread> connections = ConcurrentHashMap.newKeySet();
  private final List<AutoCloseable> open = new ArrayList<>();

  @TempDir Path directory;
  private CertificateAuthority ca;
  private DiskFile file;
  private DirectPort server;
  private ServerAddress address;
  private DirectReadOffer offer;

  @BeforeEach
  void start() throws IOException {
    new Random(1).nextBytes(content);
    Files.write(directory.resolve("chunk"), content);
    file = closeLater(new LocalDisk(directory).open("chunk", false));
    ca = CertificateAuthority.create(directory);
    verifier.accept(signer.keys());
    access.setRevoked(List.of());
    access.auditTo(audit::add);
    server = directServer(tls(CS1));
    address = offerAsCs1(server);
    offer =
        ClientCalls.blockingUnaryCall(
            new RemoteChunkServer(channels(tls(ETL)), address, PATIENT)
                .calls()
                .call(DirectReadServiceGrpc.getOfferMethod(), CallOptions.DEFAULT),
            DirectReadOfferRequest.getDefaultInstance());
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : open.reversed()) {
      part.close();
    }
  }

  @Test
  void readsAnyRangeInAnyStepsOverOneConnection() throws Exception {
    DirectReads client = client(tls(ETL), address);
    Random random = new Random(2);
    for (int i = 0; i < 50; i++) {
      int from = random.nextInt(LENGTH) & -(1 << random.nextInt(22));
      int end = Math.min(LENGTH, from + (1 << random.nextInt(23)) + random.nextInt(2));
      assertReads(
          client, from, end, 777 << random.nextInt(13), random.nextInt(3) << random.nextInt(23));
    }
    assertThat(connections).hasSize(1);
    assertThat(audit).isEmpty();
  }

  @Test
  void aBatchCarriesTokens() throws Exception {
    ByteBuffer all = ByteBuffer.allocate(38 * Frame.PIECE);
    client(tls(ETL), address)
        .readBatch(
            address,
            LongStream.range(0, 38)
                .mapToObj(i -> range(i * Frame.PIECE, (i + 1) * Frame.PIECE))
                .toList(),
            PATIENT,
            (_, bytes) -> all.put(bytes));
    assertThat(all.flip()).isEqualTo(ByteBuffer.wrap(content, 0, all.capacity()));
    assertThat(audit).isEmpty();
  }

  @Test
  void littleMemoryLimitsTheConnectionsButNotTheReads() throws Exception {
    DirectReadSecurity security =
        new DirectReadSecurity(tls(CS1), access, verifier, 2L * SecureReadBuffers.SMALL_BYTES);
    address = offerAsCs1(closeLater(new DirectPort(ANY, MAX_CONNECTIONS, this::serve, security)));
    DirectReads client = client(tls(ETL), address);
    assertReads(client, 5, LENGTH, 100_000, Frame.PIECE);
    assertReads(client, 5, 60_000, 100_000, 0);
    try (RangeReader _ = open(client, 0, 1)) {
      assertThat(client.open(address, range(0, 1), PATIENT)).isNull();
    }
  }

  @Test
  void theJdkEngineReadsToo() throws IOException {
    SSLEngine engine = tls(ETL).jdkContext().createSSLEngine();
    engine.setUseClientMode(true);
    ByteBuffer all = ByteBuffer.allocate(LENGTH);
    try (DirectReadConnection connection =
        new DirectReadConnection(
            offer.getToken().toByteArray(),
            new BufferPool(DirectReadConnection.BUFFER_BYTES, 0),
            engine)) {
      connection.begin(
          new InetSocketAddress(ANY.host(), offer.getPort()), range(0, LENGTH), PATIENT);
      connection.read(range(0, LENGTH), tokensOf(ETL), all, 0, Long.MAX_VALUE);
    }
    assertThat(all.flip()).isEqualTo(ByteBuffer.wrap(content));
  }

  @Test
  void aLittleAbandonedReadAheadIsSkippedAndMoreEndsTheConnection() throws Exception {
    DirectReads client = client(tls(ETL), address);
    for (int ahead : List.of(4 * Frame.PIECE, LENGTH)) {
      try (RangeReader reader = open(client, 0, LENGTH)) {
        reader.read(ByteBuffer.allocate(1), ahead);
      }
      assertReads(client, 7, 3 * Frame.PIECE, 1000, 0);
      assertThat(connections).hasSize(ahead == LENGTH ? 2 : 1);
    }
  }

  @Test
  void aConnectionSurvivesAKeyUpdate() throws IOException {
    SSLSocket socket = admitted(tls(ETL));
    socket.startHandshake(); // After a TLS 1.3 handshake, this requests new keys.
    assertThat(read(socket, token(ETL))).isEqualTo("data");
    assertThat(read(socket, token(ETL))).isEqualTo("data");
  }

  @Test
  void eachRequestNeedsTheCallersOwnTokenForThatChunk() throws IOException {
    SSLSocket socket = admitted(tls(ANALYST));
    assertThat(read(socket, token(ANALYST))).isEqualTo("data");
    List<String> invalid =
        List.of(
            "",
            "x".repeat(DirectReadFormat.MAX_ACCESS_TOKEN_BYTES),
            token(ETL),
            token(ANALYST, Access.READ, new ChunkHandle(2)),
            token(ANALYST, Access.STATUS, CHUNK));
    for (String token : invalid) {
      assertThat(read(socket, token)).isEqualTo("refused");
    }
    assertThat(server.bytesSent()).isEqualTo(1);
    assertThat(audit)
        .hasSameSizeAs(invalid)
        .allSatisfy(event -> {
          assertThat(event.caller()).contains(ANALYST);
          assertThat(List.of(event.address(), event.action(), event.result()))
              .containsExactly("127.0.0.1", "DirectRead", "PERMISSION");
          assertThat(event.request())
              .isEqualTo(Map.of("chunk", 1L, "offset", 0L, "lengthBytes", 1L));
        });
    assertThatThrownBy(() -> read(socket, "x".repeat(DirectReadFormat.MAX_ACCESS_TOKEN_BYTES + 1)))
        .hasMessageContaining("too long");
  }

  @Test
  void aStaleTokenIsRefusedAndANewOneIsUsedWithinTheSameRange() throws Exception {
    String old = token(ETL);
    try (RangeReader reader = open(client(tls(ETL), address), 0, LENGTH)) {
      ByteBuffer target = ByteBuffer.allocate(2 * Frame.PIECE);
      reader.read(target.limit(Frame.PIECE), 0);
      tokenClock.addAndGet(TOKEN_TTL);
      reader.read(target.limit(target.capacity()), 0);
      assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(content, 0, target.capacity()));
    }
    assertThat(read(admitted(tls(ETL)), old)).isEqualTo("refused");
    assertThat(audit).isEmpty();
  }

  @Test
  void aMissingTokenIsNotBlamedOnTheChunkserver() throws Exception {
    DirectReads client = client(tls(ETL), address);
    assertReads(client, 0, 1, 1, 0);
    DirectReads waiting = client.withAccessTokens(_ -> new CompletableFuture<>());
    try (RangeReader reader = Objects.requireNonNull(waiting.open(address, range(0, 1), 1))) {
      assertThatThrownBy(() -> reader.read(ByteBuffer.allocate(1), 0))
          .isNotInstanceOf(SocketTimeoutException.class)
          .hasMessageContaining("no access token");
    }
    assertThat(client.isOffered(address)).isTrue();
  }

  @Test
  void missingExpiredAndForeignCertificatesAreRefused() throws Exception {
    SSLContext anonymous = SSLContext.getInstance(Tls.PROTOCOL);
    anonymous.init(null, new TrustManager[] {tls(ETL).trustManager(ExpectedPeer.ANY)}, null);
    for (SSLContext context :
        List.of(anonymous, expired(ETL).jdkContext(), foreign(ETL).jdkContext())) {
      assertThat(firstByte(connect(context))).isEqualTo(-1);
    }
  }

  @Test
  void aPlaintextRequestGetsNoData() throws IOException {
    Socket socket = closeLater(new Socket(ANY.host(), offer.getPort()));
    socket.getOutputStream().write(request(token(ETL)));
    assertThat(firstByte(socket)).isEqualTo(-1);
    assertThat(connections).isEmpty();
  }

  @Test
  void onlyChunkserversNeedNoToken() throws IOException {
    for (Role role : List.of(Role.USER, Role.ADMIN, Role.MASTER)) {
      Identity caller = new Identity("some-" + role, role);
      SSLSocket socket = admitted(tls(caller));
      assertThat(read(socket, token(caller))).isEqualTo("data");
      assertThat(read(socket, "")).isEqualTo("refused");
    }
    assertThat(read(admitted(tls(CS1)), "")).isEqualTo("data");
  }

  @Test
  void revocationEndsOpenConnectionsAndRefusesNewOnes() throws IOException {
    SSLSocket revoked = admitted(tls(ETL));
    SSLSocket other = admitted(tls(ANALYST));
    assertThat(read(revoked, token(ETL))).isEqualTo("data");
    access.setRevoked(List.of(ETL.name()));
    assertThat(read(revoked, token(ETL))).isEqualTo("closed");
    assertAudited(ETL, "PERMISSION", "has been revoked");
    assertThat(firstByte(connect(tls(ETL).jdkContext()))).isEqualTo(-1);
    assertAudited(ETL, "PERMISSION", "has been revoked");
    assertThat(read(other, token(ANALYST))).isEqualTo("data");
  }

  @Test
  void expiryEndsAnOpenConnection() throws Exception {
    SSLSocket socket;
    Instant expiry;
    int seconds = 1;
    do { // A slow machine needs a certificate that lasts longer.
      Tls tls = load(ca.issue(ETL, LOOPBACK, PAST, Instant.now().plusSeconds(seconds++)));
      expiry = tls.expiry();
      socket = connect(tls.jdkContext());
    } while (firstByte(socket) < 0);
    while (System.currentTimeMillis() <= expiry.toEpochMilli()) {
      Thread.sleep(20);
    }
    audit.clear();
    assertThat(read(socket, token(ETL))).isEqualTo("closed");
    assertAudited(ETL, "UNREACHABLE", "has expired");
  }

  @Test
  void aRenewedCertificateGetsANewConnection() throws Exception {
    Tls tls = tls(ETL);
    DirectReads client = client(tls, address);
    assertReads(client, 0, 1, 1, 0);
    ca.issue(ETL, LOOPBACK, PAST, FUTURE, tls.credentials().cert().getParent());
    tls.reload();
    assertReads(client, 0, 1, 1, 0);
    assertThat(connections).hasSize(2);
  }

  @Test
  void connectionsCountAsOpenCallsOfTheirIdentity() throws Exception {
    Tls tls = tls(ETL);
    SSLSocket first = admitted(tls);
    assertThat(read(first, token(ETL))).isEqualTo("data");
    for (int i = 1; i < MAX_CALLS; i++) {
      admitted(tls);
    }
    assertThat(firstByte(connect(tls.jdkContext()))).isEqualTo(-1);
    assertAudited(ETL, "BUSY", "limit of 3 open calls");
    first.close();
    connections.iterator().next().join();
    admitted(tls);
  }

  @Test
  void unfinishedHandshakesAreBoundedInNumberAndTime() throws IOException {
    server.clock = () -> 0; // No connection becomes old enough to be evicted.
    SSLSocket established = admitted(tls(ETL));
    assertThat(read(established, token(ETL))).isEqualTo("data");
    List<Socket> silent = new ArrayList<>();
    for (int i = 0; i < MAX_CONNECTIONS; i++) {
      silent.add(closeLater(new Socket(ANY.host(), offer.getPort())));
    }
    assertThat(firstByte(silent.getLast())).isEqualTo(-1);
    assertThat(read(established, token(ETL))).isEqualTo("data");
    server.disconnectOverdue(System.nanoTime() + DirectReadFormat.HANDSHAKE_NANOS);
    assertThat(silent).allMatch(socket -> firstByte(socket) < 0);
    assertThat(read(established, token(ETL))).isEqualTo("data");
  }

  @Test
  void theClientAcceptsOnlyTheChunkserverThatMadeTheOffer() throws Exception {
    for (Tls other :
        List.of(
            tls(new Identity("cs2", Role.CHUNKSERVER)),
            tls(new Identity("cs1", Role.MASTER)),
            expired(CS1),
            foreign(CS1),
            load(ca.issue(CS1, List.of("other.example"), PAST, FUTURE)))) {
      assertNotUsed(directServer(other));
    }
    assertNotUsed(directServer(null));
  }

  private void assertNotUsed(DirectPort direct) throws InterruptedException {
    ServerAddress at = offerAsCs1(direct);
    assertThat(client(tls(ETL), at).open(at, range(0, 1), PATIENT)).isNull();
  }

  private void assertAudited(Identity caller, String result, String reason) {
    assertThat(audit).hasSize(1);
    AuditEvent event = audit.removeFirst();
    assertThat(event.caller()).contains(caller);
    assertThat(event.result()).isEqualTo(result);
    assertThat(event.reason()).contains(reason);
  }

  private void assertReads(DirectReads client, int from, int end, int step, int ahead)
      throws IOException {
    ByteBuffer all = ByteBuffer.allocate(end - from + step);
    try (RangeReader reader = open(client, from, end)) {
      while (all.position() < end - from) {
        reader.read(all.limit(all.position() + step), ahead);
      }
    }
    assertThat(all.flip()).isEqualTo(ByteBuffer.wrap(content, from, end - from));
  }

  private RangeReader open(DirectReads client, long from, long end) {
    return Objects.requireNonNull(client.open(address, range(from, end), PATIENT));
  }

  private static ChunkRange range(long from, long end) {
    return new ChunkRange(CHUNK, new ChunkSeal(2, LENGTH, 0), from, end);
  }

  private boolean serve(ChunkRange range, DirectReads.RangeReply reply) throws IOException {
    connections.add(Thread.currentThread());
    ByteBuffer bytes =
        ByteBuffer.wrap(content, (int) range.offset(), (int) (range.end() - range.offset()));
    Checksums checksums = Checksums.of(bytes.duplicate(), Frame.PIECE);
    if (bytes.remaining() < Frame.PIECE) {
      reply.send(checksums, bytes);
    } else {
      reply.send(checksums, file);
    }
    return true;
  }

  private DirectPort directServer(@Nullable Tls tls) throws IOException {
    return closeLater(
        new DirectPort(
            ANY,
            MAX_CONNECTIONS,
            this::serve,
            tls == null ? null : new DirectReadSecurity(tls, access, verifier)));
  }

  private ServerAddress offerAsCs1(DirectPort direct) {
    RpcService empty =
        new RpcService(1024) {
          @Override
          public List<ServerServiceDefinition> services() {
            return List.of();
          }
        };
    return closeLater(new Servers("test-server", 1))
        .secure(tls(CS1))
        .listen(ANY, direct.offeredBy(empty));
  }

  private Channels channels(Tls tls) {
    return closeLater(new Channels("test-client", 1)).secure(tls);
  }

  private DirectReads client(Tls tls, ServerAddress at) throws InterruptedException {
    Channels channels = channels(tls);
    DirectReadClient client =
        closeLater(
            new DirectReadClient(channels, to -> new RemoteChunkServer(channels, to, PATIENT)));
    while (!client.isOffered(at)) {
      Thread.sleep(2);
    }
    return client.withAccessTokens(tokensOf(tls.identity()));
  }

  private SSLSocket connect(SSLContext context) throws IOException {
    return closeLater(
        (SSLSocket) context.getSocketFactory().createSocket(ANY.host(), offer.getPort()));
  }

  private SSLSocket admitted(Tls tls) throws IOException {
    SSLSocket socket = connect(tls.jdkContext());
    assertThat(firstByte(socket)).isEqualTo(FramedSocket.ADMITTED);
    return socket;
  }

  /** Returns -1 if the server ends the connection instead. */
  private static int firstByte(Socket socket) {
    try {
      return socket.getInputStream().read();
    } catch (IOException closed) {
      return -1;
    }
  }

  private byte[] request(String accessToken) throws IOException {
    ByteBuffer request = ByteBuffer.allocate(DirectReadFormat.SECURE_REQUEST_BYTES);
    DirectReadFormat.putRequest(request, offer.getToken().toByteArray(), range(0, 1));
    DirectReadFormat.putAccessToken(request, accessToken);
    return request.array();
  }

  /** Asks for the chunk's first byte, and names the outcome. */
  private String read(Socket socket, String accessToken) throws IOException {
    byte[] request = request(accessToken);
    byte[] header;
    try {
      socket.getOutputStream().write(request);
      header = socket.getInputStream().readNBytes(DirectReadFormat.HEADER_BYTES);
    } catch (IOException e) {
      return "closed";
    }
    if (header.length == 0) {
      return "closed";
    }
    if (ByteBuffer.wrap(header).getInt() == 0) {
      return "refused";
    }
    assertThat(socket.getInputStream().readNBytes(1)).containsExactly(content[0]);
    return "data";
  }

  private AccessTokens tokensOf(Identity holder) {
    return chunk -> CompletableFuture.completedFuture(token(holder, Access.READ, chunk));
  }

  private String token(Identity holder) {
    return token(holder, Access.READ, CHUNK);
  }

  private String token(Identity holder, Access kind, ChunkHandle chunk) {
    return signer
        .sign(holder.name(), new ChunkTokens.Request(kind, chunk), new ChunkTokens.Range(chunk, 1))
        .text();
  }

  private Tls tls(Identity identity) {
    return load(ca.issue(identity));
  }

  private Tls expired(Identity identity) {
    return load(ca.issue(identity, LOOPBACK, PAST, PAST.plusSeconds(1)));
  }

  /** Has a certificate from another CA, and trusts this test's. */
  private Tls foreign(Identity identity) {
    Credentials files =
        CertificateAuthority.openOrCreate(directory.resolve("other")).issue(identity);
    return load(new Credentials(files.cert(), files.key(), directory.resolve("ca.crt")));
  }

  private Tls load(Credentials files) {
    Tls tls = Tls.load(files);
    closeLater(tls::stopReloading);
    return tls;
  }

  private <T extends AutoCloseable> T closeLater(T part) {
    open.add(part);
    return part;
  }
}
