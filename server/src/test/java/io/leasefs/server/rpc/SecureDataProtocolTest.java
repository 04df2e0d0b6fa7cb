package io.leasefs.server.rpc;

import static io.leasefs.server.rpc.ChunkFixture.CHUNK;
import static io.leasefs.server.rpc.ChunkFixture.COPY;
import static io.leasefs.server.rpc.ChunkFixture.bytes;
import static io.leasefs.server.rpc.ChunkFixture.failure;
import static io.leasefs.server.rpc.ChunkFixture.frame;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.FrameAnswer;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.data.DataFormat;
import io.leasefs.common.rpc.data.PayloadPool;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.proto.v1.DirectReadOffer;
import io.leasefs.proto.v1.DirectReadServiceGrpc;
import io.leasefs.server.certs.CertificateAuthority;
import io.leasefs.server.rpc.ChunkFixture.Server;
import io.leasefs.server.security.AccessControl;
import io.leasefs.server.security.AuditEvent;
import io.leasefs.server.security.TokenSigner;
import io.leasefs.server.security.TokenVerifier;
import io.leasefs.server.threads.SecureRandomSource;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Certificates, roles, tokens, revocation and audit on the data port. */
@Timeout(120)
class SecureDataProtocolTest {
  private static final Identity ETL = new Identity("etl", Role.USER);
  private static final Identity CS1 = new Identity("cs1", Role.CHUNKSERVER);
  private static final Identity CS2 = new Identity("cs2", Role.CHUNKSERVER);
  private static final long TOKEN_TTL = 1_000;
  private static final long SESSION = 9;

  private final AtomicLong tokenClock = new AtomicLong();
  private final TokenSigner signer =
      new TokenSigner(TOKEN_TTL, new SecureRandomSource(), tokenClock::get);
  private final TokenVerifier verifier = new TokenVerifier(tokenClock::get);
  private final AccessControl access = new AccessControl(8);
  private final BlockingQueue<AuditEvent> audit = new LinkedBlockingQueue<>();
  private final BlockingQueue<ChunkApi.NamedAnswer> answers = new LinkedBlockingQueue<>();
  private final BlockingQueue<String> broken = new LinkedBlockingQueue<>();
  private final List<AutoCloseable> open = new ArrayList<>();
  private final FakeChunks chunks =
      new FakeChunks() {
        @Override
        public CompletableFuture<Void> sync(
            ChunkHandle chunk, long version, Optional<ChunkSeal> seal, ChunkPosition follows) {
          return CompletableFuture.completedFuture(null);
        }
      };

  @TempDir Path directory;
  private CertificateAuthority ca;
  private ChunkFixture fixture;
  private Server server;

  @BeforeEach
  void prepare() {
    ca = CertificateAuthority.create(directory);
    verifier.accept(signer.keys());
    access.setRevoked(List.of());
    access.auditTo(audit::add);
    chunks.answersAtOnce = true;
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable part : open.reversed()) {
      part.close();
    }
  }

  private Tls tls(Identity identity) {
    Tls tls = Tls.load(ca.issue(identity));
    open.add(tls::stopReloading);
    return tls;
  }

  private RemoteChunkServer connectAs(Identity caller) {
    fixture = new ChunkFixture("test", true, tls(CS1), tls(caller));
    open.add(fixture);
    fixture.access = access;
    fixture.tokens = Optional.of(verifier);
    server = fixture.start(chunks);
    return fixture.remote(server);
  }

  private String token(Identity holder, Access kind) {
    var request = new ChunkTokens.Request(kind, CHUNK, kind == Access.WRITE ? SESSION : 0);
    return signer.sign(holder.name(), request, new ChunkTokens.Range(CHUNK, 1)).text();
  }

  private ChunkApi.FrameStream write(RemoteChunkServer remote, String token) {
    ChunkApi.FrameStream stream = remote.mutate(answers::add, broken::add);
    stream.send(frame(1, bytes(10_000, 1)), token);
    return stream;
  }

  /** Also checks that the client's one data connection carried the call. */
  private void assertRefusalAudited(Identity caller, String action) throws InterruptedException {
    AuditEvent event = audit.take();
    assertThat(event.caller()).contains(caller);
    assertThat(List.of(event.address(), event.action(), event.result()))
        .containsExactly("127.0.0.1", action, "PERMISSION");
    assertThat(server.data.connections()).isEqualTo(1);
    assertThat(server.endpoint.grpcBytes()).isZero();
  }

  @Test
  void aUserMayNeitherForwardNorCopy() throws Exception {
    RemoteChunkServer remote = connectAs(ETL);
    remote.peer(answer -> {}, broken::add).introduce(new ServerId("etl"), Map.of());
    assertThat(broken.take()).startsWith("refused: PERMISSION").contains("may not call Peer");
    assertRefusalAudited(ETL, "Peer");
    assertThat(failure(remote.copy(COPY, part -> {})).code()).isEqualTo(ErrorCode.PERMISSION);
    assertRefusalAudited(ETL, "Copy");
    assertThat(chunks.peerStreams).isEmpty();
  }

  @Test
  void aChunkserverForwardsOnlyUnderItsOwnNameAndMayNotWrite() throws Exception {
    RemoteChunkServer remote = connectAs(CS2);
    write(remote, "");
    assertThat(broken.take()).contains("may not call Mutate");
    assertRefusalAudited(CS2, "Mutate");
    remote.peer(answer -> {}, broken::add).introduce(new ServerId("cs3"), Map.of());
    assertThat(broken.take()).contains("may not act as");
    assertRefusalAudited(CS2, "Peer");
    remote.peer(answer -> {}, broken::add).introduce(new ServerId("cs2"), Map.of());
    Await.until(
        "the introduction",
        () -> chunks.peerStreams.size() == 2 && chunks.peerStreams.get(1).received.size() == 1);
    assertThat(chunks.peerStreams.getFirst().received).isEmpty();
  }

  @Test
  void aFrameNeedsTheCallersOwnWriteToken() throws Exception {
    RemoteChunkServer remote = connectAs(ETL);
    int lent = PayloadPool.buffersInUse();
    for (String invalid : List.of("", token(CS2, Access.WRITE), token(ETL, Access.READ))) {
      write(remote, invalid);
      assertThat(broken.take()).startsWith("refused: PERMISSION");
      assertRefusalAudited(ETL, "Mutate");
    }
    assertThat(chunks.frameStreams).allMatch(stream -> stream.received.isEmpty());
    assertThat(PayloadPool.buffersInUse()).isLessThanOrEqualTo(lent);
  }

  @Test
  void aStaleTokenRefusesOneFrame() throws Exception {
    String stale = token(ETL, Access.WRITE);
    tokenClock.addAndGet(TOKEN_TTL);
    ChunkApi.FrameStream stream = write(connectAs(ETL), stale);
    assertThat(answers.take().answer()).isInstanceOf(FrameAnswer.Refused.class);
    stream.send(frame(2, bytes(10, 2)), token(ETL, Access.WRITE));
    assertThat(answers.take().answer()).isEqualTo(new FrameAnswer.NotApplied());
    assertThat(server.endpoint.directBytes()).isEqualTo(10_010);
    assertThat(audit).isEmpty();
  }

  @Test
  void aSyncOnAPooledConnectionNeedsAToken() throws Exception {
    RemoteChunkServer remote = connectAs(ETL);
    remote.mutate(answers::add, broken::add).close();
    broken.take();
    server.servers.close(); // Leaves only the pooled connection.
    remote
        .withAccessToken(token(ETL, Access.STATUS))
        .sync(CHUNK, 1, Optional.empty(), ChunkPosition.NONE)
        .get();
    assertThat(failure(remote.sync(CHUNK, 1, Optional.empty(), ChunkPosition.NONE)).code())
        .isEqualTo(ErrorCode.PERMISSION);
    assertRefusalAudited(ETL, "Sync");
  }

  @Test
  void revocationEndsAStreamAndRefusesTheNextOnTheSameConnection() throws Exception {
    RemoteChunkServer remote = connectAs(ETL);
    write(remote, token(ETL, Access.WRITE));
    answers.take();
    access.setRevoked(List.of(ETL.name()));
    assertThat(broken.take()).contains("has been revoked");
    assertRefusalAudited(ETL, "Mutate");
    Await.until("the handler is closed", () -> chunks.frameStreams.getFirst().closed.get() == 1);
    write(remote, token(ETL, Access.WRITE));
    assertThat(broken.take()).contains("has been revoked");
    assertRefusalAudited(ETL, "Mutate");
    assertThat(chunks.frameStreams).hasSize(1);
  }

  @Test
  void admissionNeedsTlsACertificateAndThePortToken() throws Exception {
    connectAs(ETL);
    DirectReadOffer offer =
        ChunkFixture.offer(
            fixture.channels, server.address, DirectReadServiceGrpc.getOfferDataMethod());
    byte[] token = offer.getToken().toByteArray();
    Tls user = tls(ETL);
    SSLContext anonymous = SSLContext.getInstance(Tls.PROTOCOL);
    anonymous.init(null, new TrustManager[] {user.trustManager(ExpectedPeer.ANY)}, null);

    assertThat(isAdmitted(preface(offer), token)).isFalse();
    assertThat(isAdmitted(secure(anonymous, offer), token)).isFalse();
    assertThat(isAdmitted(secure(user.jdkContext(), offer), new byte[token.length])).isFalse();
    Await.until("all slots are free", () -> server.data.connections() == 0);
    assertThat(isAdmitted(secure(user.jdkContext(), offer), token)).isTrue();
  }

  private Socket preface(DirectReadOffer offer) throws IOException {
    Socket socket = new Socket(server.address.host(), offer.getPort());
    open.add(socket);
    socket.getOutputStream().write(DataFormat.PREFACE);
    return socket;
  }

  private Socket secure(SSLContext context, DirectReadOffer offer) throws IOException {
    return context
        .getSocketFactory()
        .createSocket(preface(offer), server.address.host(), offer.getPort(), true);
  }

  private static boolean isAdmitted(Socket socket, byte[] token) {
    try {
      socket.getOutputStream().write(token);
      return socket.getInputStream().read() == 1;
    } catch (IOException refused) {
      return false;
    }
  }
}
