package io.leasefs.server.rpc;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.grpc.Metadata;
import io.grpc.Status;
import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.channel.RemoteCalls;
import io.leasefs.common.rpc.codec.CallHeaders;
import io.leasefs.common.rpc.codec.StatusMapper;
import io.leasefs.common.rpc.table.ChunkRpcs;
import io.leasefs.common.rpc.table.MasterRpcs;
import io.leasefs.common.rpc.tls.ExpectedPeer;
import io.leasefs.proto.v1.GreetRequest;
import io.leasefs.proto.v1.LayoutRequest;
import io.leasefs.proto.v1.SyncRequest;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.channels.ClosedChannelException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class LoopbackErrorsTest {
  private static final ServerAddress ANY = new ServerAddress("127.0.0.1", 0);
  private static final MasterApi.TrashPage EMPTY_TRASH = new MasterApi.TrashPage(List.of(), 0);
  private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

  private final Servers servers = new Servers("test-server", 1);
  private final Channels channels = new Channels("test-client", 1);

  @AfterEach
  void stop() {
    channels.close();
    servers.close();
  }

  /** A master all of whose methods do the same. */
  private ServerAddress master(Supplier<CompletableFuture<Object>> answer) {
    return servers.listen(
        ANY,
        new MasterServer(
            api(MasterApi.class, answer),
            api(AdminApi.class, answer),
            api(ClusterApi.class, answer)));
  }

  private static <T> T api(Class<T> type, Supplier<CompletableFuture<Object>> answer) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (proxy, method, arguments) -> answer.get()));
  }

  private static LeaseFsException failure(CompletableFuture<?> future) throws Exception {
    try {
      future.get(30, TimeUnit.SECONDS);
    } catch (ExecutionException e) {
      if (e.getCause() instanceof LeaseFsException told) {
        return told;
      }
      throw e;
    }
    throw new AssertionError("no failure");
  }

  @ParameterizedTest
  @EnumSource
  void everyCodeArrivesWithMessageAndHint(ErrorCode code) throws Exception {
    ServerAddress at =
        master(() ->
            CompletableFuture.failedFuture(
                new LeaseFsException(code, "/a: what is wrong", "do this")));
    LeaseFsException e =
        failure(new RemoteMaster(channels, at, 10 * SECOND).stat(new FilePath("/a")));
    assertThat(e.code()).isEqualTo(code);
    if (code == ErrorCode.INTERNAL) {
      assertThat(e).hasMessageStartingWith("/a: what is wrong in Stat, request ");
    } else {
      assertThat(e).hasMessage("/a: what is wrong");
      assertThat(e.hint()).isEqualTo("do this");
    }
  }

  /** As the transport told it of a master that was killed. */
  @Test
  void aChannelThatIsClosedAtABadMomentIsAServerOutOfReach() {
    Status closed =
        Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
    ServerAddress at = new ServerAddress("m1", 7000);
    assertThat(StatusMapper.toModel(closed, null, at, "ChunkLayout", SECOND).code())
        .isEqualTo(ErrorCode.UNREACHABLE);
    assertThat(StatusMapper.toModel(Status.UNKNOWN, null, at, "ChunkLayout", SECOND).code())
        .isEqualTo(ErrorCode.INTERNAL);
  }

  @Test
  void aNameOfTwoLinesArrivesWhole() throws Exception {
    ServerAddress at =
        master(() -> {
          throw new LeaseFsException(ErrorCode.NOT_FOUND, "/a\nb: not there");
        });
    LeaseFsException e = failure(new RemoteMaster(channels, at, 10 * SECOND).listTrash(0));
    assertThat(e).hasMessage("/a\nb: not there");
  }

  @Test
  void aLeadersAddressIsTheHint() throws Exception {
    ServerAddress at =
        master(() -> {
          throw new LeaseFsException(ErrorCode.NOT_LEADER, "m1 does not lead", "m2:7000");
        });
    LeaseFsException e = failure(new RemoteMaster(channels, at, 10 * SECOND).listTrash(0));
    assertThat(e.code()).isEqualTo(ErrorCode.NOT_LEADER);
    assertThat(e.hint()).isEqualTo("m2:7000");
  }

  @Test
  void aBugIsToldByItsRequestIdOnly() throws Exception {
    ServerAddress at =
        master(() -> {
          throw new IllegalStateException("secret detail");
        });
    LeaseFsException e = failure(new RemoteMaster(channels, at, 10 * SECOND).stat(FilePath.ROOT));
    assertThat(e.code()).isEqualTo(ErrorCode.INTERNAL);
    assertThat(e.getMessage()).matches("internal error in Stat, request [0-9a-f]{16}");
  }

  private static ServerAddress unusedAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return new ServerAddress("127.0.0.1", socket.getLocalPort());
    }
  }

  @Test
  void aClientBeforeTheLastReleaseIsRefusedInOneLine() throws Exception {
    RemoteCalls calls =
        new RemoteMaster(channels, master(CompletableFuture::new), 10 * SECOND).calls();
    var withoutHoles = LayoutRequest.newBuilder().setPath("/f").setLimit(1).build();

    for (LeaseFsException refusal :
        List.of(
            failure(MasterRpcs.GREET.call(calls, GreetRequest.getDefaultInstance())),
            failure(MasterRpcs.LAYOUT.call(calls, withoutHoles)))) {
      assertThat(refusal).hasMessageContaining("LeaseFS 0.6 or older");
      assertThat(refusal.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
      assertThat(refusal.hint()).isEqualTo("upgrade it to 0.7 or later");
    }
  }

  private void startMasterWithEmptyTrash(ServerAddress at) {
    servers.listen(
        at,
        new MasterServer(
            api(MasterApi.class, () -> CompletableFuture.completedFuture(EMPTY_TRASH)),
            api(AdminApi.class, CompletableFuture::new),
            api(ClusterApi.class, CompletableFuture::new)));
  }

  @Test
  void nobodyListeningIsUnreachableAndNamesTheAddress() throws Exception {
    ServerAddress at = unusedAddress();
    LeaseFsException e = failure(new RemoteMaster(channels, at, 10 * SECOND).nodes());
    assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE);
    assertThat(e.getMessage()).startsWith("cannot reach " + at + ": ").contains("refused");
    assertThat(e.getMessage()).doesNotContain("\n");
  }

  @Test
  void aServerThatComesUpLaterIsReachedAtTheNextCall() throws Exception {
    ServerAddress at = unusedAddress();
    RemoteMaster remote = new RemoteMaster(channels, at, 10 * SECOND);
    assertThat(failure(remote.listTrash(0)).code()).isEqualTo(ErrorCode.UNREACHABLE);
    startMasterWithEmptyTrash(at);
    assertThat(remote.listTrash(0).get(5, TimeUnit.SECONDS)).isEqualTo(EMPTY_TRASH);
  }

  /** gRPC fails the calls that wait for a connection before it reports the channel as failed. */
  @Test
  void aCallMadeWhileAFailureIsReportedConnectsAgain() throws Exception {
    ServerAddress at = unusedAddress();
    RemoteMaster remote = new RemoteMaster(channels, at, 10 * SECOND);
    CompletableFuture<Object> second = new CompletableFuture<>();
    // The first call starts on the only network thread, so it cannot fail before it has a callback.
    channels
        .timers()
        .execute(() -> {
          var _ =
              remote
                  .listTrash(0)
                  .exceptionallyCompose(refused -> {
                    startMasterWithEmptyTrash(at);
                    return remote.listTrash(0);
                  })
                  .whenComplete((trash, e) -> second.complete(e == null ? trash : e));
        });
    assertThat(second.get(30, TimeUnit.SECONDS)).isEqualTo(EMPTY_TRASH);
  }

  @Test
  void anUnknownHostIsUnreachable() throws Exception {
    LeaseFsException e =
        failure(
            new RemoteMaster(channels, new ServerAddress("no-such-host.invalid", 1), 10 * SECOND)
                .nodes());
    assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE);
    assertThat(e).hasMessageContaining("no-such-host.invalid");
  }

  @Test
  void silenceIsTimedOutAndNamesWhatItWaitedFor() throws Exception {
    ServerAddress at = master(CompletableFuture::new);
    LeaseFsException e =
        failure(new RemoteMaster(channels, at, SECOND / 5).stat(new FilePath("/a")));
    assertThat(e.code()).isEqualTo(ErrorCode.TIMED_OUT);
    assertThat(e).hasMessage(at + " did not answer a Stat request within 200 ms");
  }

  @Test
  void aSocketThatNeverSpeaksIsTimedOut() throws Exception {
    try (ServerSocket mute = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ServerAddress at = new ServerAddress("127.0.0.1", mute.getLocalPort());
      LeaseFsException e = failure(new RemoteMaster(channels, at, SECOND / 5).status());
      assertThat(e.code()).isEqualTo(ErrorCode.TIMED_OUT);
      assertThat(e).hasMessageContaining(at.toString()).hasMessageContaining("Status");
    }
  }

  @Test
  void waitingOfTheServerIsNotCountedAsSilence() throws Exception {
    CompletableFuture<Object> later = new CompletableFuture<>();
    ServerAddress at = master(later::copy);
    CompletableFuture<?> waiting =
        new RemoteMaster(channels, at, SECOND / 5).events(0, 10, 20 * SECOND);
    // another call's full timeout passes meanwhile
    failure(new RemoteMaster(channels, at, SECOND / 2).nodes());
    assertThat(waiting).isNotDone();
    later.complete(List.of());
    assertThat((Object) waiting.get(10, TimeUnit.SECONDS)).isEqualTo(List.of());
  }

  @Test
  void webServerIsNamed() throws Exception {
    try (ServerSocket web = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ServerAddress at = new ServerAddress("127.0.0.1", web.getLocalPort());
      CompletableFuture<?> call = new RemoteMaster(channels, at, 20 * SECOND).nodes();
      try (Socket peer = web.accept()) {
        peer.getOutputStream().write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(US_ASCII));
        assertThat(failure(call)).hasMessage(at + " does not speak gRPC");
      }
    }
  }

  @Test
  void anotherKindOfServerIsNamed() throws Exception {
    ServerAddress at = master(CompletableFuture::new);
    LeaseFsException e =
        failure(
            new RemoteChunkServer(channels, at, 10 * SECOND).inspect(new ChunkHandle(1), false));
    assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
    assertThat(e)
        .hasMessage(at + " is another kind or version of server: it does not offer Inspect");
    assertThat(e.hint().toString()).contains("older release", "check the address");
  }

  @Test
  void aPortInUseIsAClearError() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      ServerAddress at = new ServerAddress("127.0.0.1", taken.getLocalPort());
      LeaseFsException e =
          catchThrowableOfType(
              LeaseFsException.class,
              () ->
                  servers.listen(
                      at,
                      new MasterServer(
                          api(MasterApi.class, CompletableFuture::new),
                          api(AdminApi.class, CompletableFuture::new),
                          api(ClusterApi.class, CompletableFuture::new))));
      assertThat(e.code()).isEqualTo(ErrorCode.INVALID_ARGUMENT);
      assertThat(e).hasMessageContaining(at.toString()).hasMessageContaining("in use");
    }
  }

  @Test
  void callsOnClosedChannelsFail() {
    ServerAddress at = master(CompletableFuture::new);
    RemoteMaster remote = new RemoteMaster(channels, at, SECOND);
    channels.close();
    assertThatThrownBy(() -> remote.nodes().get(5, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(LeaseFsException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"x", "%", "~", "\n", "é", "文", "😀"})
  void longErrorTextKeepsItsCodeAndItsReason(String character) throws Exception {
    String path = "/" + character.repeat(4_000);
    LeaseFsException sent =
        new LeaseFsException(ErrorCode.NOT_FOUND, path + ": no such file", path);
    ServerAddress at = master(() -> CompletableFuture.failedFuture(sent));
    LeaseFsException e = failure(new RemoteMaster(channels, at, 10 * SECOND).nodes());
    assertThat(e.code()).isEqualTo(ErrorCode.NOT_FOUND);
    assertThat(e.getMessage())
        .startsWith("/" + character)
        .endsWith(": no such file")
        .doesNotContain("?");
  }

  @Test
  void callMeantForAnotherChunkserverIsRefusedAsUnreachable() throws Exception {
    ServerId cs1 = new ServerId("cs1");
    try (Servers named = new Servers("named", 1, new ServerIdentity(cs1, () -> "a", List.of()))) {
      ChunkApi chunks = api(ChunkApi.class, () -> CompletableFuture.completedFuture(List.of()));
      ServerAddress at = named.listen(ANY, new ChunkServerEndpoint(chunks, Optional.empty()));
      assertThat(new RemoteChunkServer(channels, at, 10 * SECOND, cs1, "a").events(0, 1).get())
          .isEmpty();
      assertThat(new RemoteChunkServer(channels, at, 10 * SECOND).events(0, 1).get()).isEmpty();
      for (RemoteChunkServer wrong :
          List.of(
              new RemoteChunkServer(channels, at, 10 * SECOND, new ServerId("cs2"), "a"),
              new RemoteChunkServer(channels, at, 10 * SECOND, cs1, "b"),
              new RemoteChunkServer(
                  channels, master(CompletableFuture::new), 10 * SECOND, cs1, "a"))) {
        LeaseFsException e = failure(wrong.events(0, 1));
        assertThat(e.code()).isEqualTo(ErrorCode.UNREACHABLE);
        assertThat(e).hasMessageContaining(" answered");
      }
    }
  }

  @Test
  void requestWhoseCallerIsGoneIsCancelledAtTheMaster() throws Exception {
    CompletableFuture<Object> work = new CompletableFuture<>();
    CompletableFuture<Boolean> arrived = new CompletableFuture<>();
    ServerAddress at =
        master(() -> {
          arrived.complete(true);
          return work;
        });
    var _ = new RemoteMaster(channels, at, 60 * SECOND).stat(new FilePath("/a"));
    arrived.get(30, TimeUnit.SECONDS);
    channels.close();
    assertThat(work.handle((value, failure) -> work.isCancelled()).get(30, TimeUnit.SECONDS))
        .isTrue();
  }

  @Test
  void callForAnotherHostNameIsRefused() throws Exception {
    ServerIdentity identity = new ServerIdentity(new ServerId("a"), () -> "", List.of("cs1"));
    try (Servers named = new Servers("named", 1, identity)) {
      ChunkApi chunks = api(ChunkApi.class, () -> CompletableFuture.completedFuture(null));
      ServerAddress at = named.listen(ANY, new ChunkServerEndpoint(chunks, Optional.empty()));
      assertThat(syncAs("CS1", at).get()).isNull();
      assertThat(failure(syncAs("cs2", at))).hasMessageContaining("answered instead of cs2");
    }
  }

  private CompletableFuture<Void> syncAs(String host, ServerAddress at) {
    Metadata callee = new Metadata();
    callee.put(CallHeaders.HOST, host);
    return ChunkRpcs.SYNC.call(
        new RemoteCalls(channels, at, 10 * SECOND, 1024, callee, ExpectedPeer.ANY),
        SyncRequest.newBuilder().setChunk(1).setVersion(1).build());
  }
}
