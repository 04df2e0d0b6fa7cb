package io.leasefs.cluster.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.client.meta.RoutedMirrors;
import io.leasefs.common.api.ChunkApi;
import io.leasefs.common.api.ChunkApi.ReadMode;
import io.leasefs.common.api.ChunkTokens.Access;
import io.leasefs.common.api.ChunkTokens.Request;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.api.Frame;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.MirrorApi;
import io.leasefs.common.api.MirrorStep;
import io.leasefs.common.api.MutationKind;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkPosition;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.RequestId;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Access tokens and HTTP routes, on one secure cluster with short-lived tokens. */
@Tag("slow")
@Timeout(120)
class TokenAndRouteTest {
  private static final Duration TTL = Duration.ofSeconds(2);
  private static final long TIMEOUT_NANOS = 20_000_000_000L;
  private static final CreateOptions PRIVATE =
      CreateOptions.DEFAULT.withReplication(1).withMode(0600);
  private static final Identity ETL = new Identity("etl", Role.USER);
  private static final List<String> OPEN =
      List.of("/", "/live", "/health", "/auth/login", "/auth/logout");
  private static final List<String> FOR_USERS =
      List.of(
          "/auth/code",
          "/console/session",
          "/console/masters",
          "/console/files",
          "/console/trash",
          "/console/snapshots",
          "/console/diff",
          "/console/space",
          "/console/clients",
          "/console/client",
          "/console/activity",
          "/console/versions",
          "/console/check-restore",
          "/console/restore",
          "/console/change",
          "/console/download",
          "/console/check-upload",
          "/console/upload");

  private static MiniCluster cluster;
  private static LeaseFs admin;

  @BeforeAll
  static void start(@TempDir Path folder) throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.in(
                    folder,
                    1,
                    List.of(
                        "--token-ttl",
                        TTL.toSeconds() + "s",
                        "--lease-ttl",
                        "5s",
                        "--replication",
                        "1"),
                    List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    admin = cluster.connect();
    admin.mkdir("/shared", false, 0777);
  }

  @AfterAll
  static void stop() {
    admin.close();
    cluster.close();
  }

  @Test
  void aHandleAndAnothersTokenGiveNoAccess() throws Exception {
    RemoteNetwork owner = network(ETL);
    RemoteNetwork other = network(new Identity("analyst", Role.USER));
    try (LeaseFs etl = cluster.connect(ETL)) {
      try (FileWriter writer = etl.create("/shared/small", PRIVATE)) {
        writer.write(new byte[100]);
      }
      ChunkLayout chunk = etl.layout("/shared/small").chunks().getFirst();
      Location at = chunk.locations().getFirst();
      MasterApi master = owner.master(cluster.masterAddress());
      MasterApi asOther = other.master(cluster.masterAddress());
      assertThat(
              etl.chunkServer(at.address())
                  .inspect(chunk.handle(), true)
                  .join()
                  .report()
                  .lengthBytes())
          .isEqualTo(100);

      for (Access access : List.of(Access.READ, Access.STATUS, Access.WRITE)) {
        assertDenied(asOther.chunkToken(new Request(access, chunk.handle())));
      }
      ChunkApi server = other.chunkServer(at.address());
      for (ReadMode mode : ReadMode.values()) {
        assertDenied(read(server, chunk, 1, mode));
        assertDenied(read(server, chunk, 0, mode));
      }
      assertDenied(server.sync(chunk.handle(), 1, chunk.seal(), ChunkPosition.NONE));
      assertDenied(server.inspect(chunk.handle(), true));
      assertDenied(
          server.storeChunks(
              at.member().disk(),
              List.of(
                  new SmallFiles.Chunk(chunk.spec(), 0, ByteBuffer.allocate(1), /* sync= */ false)),
              List.of()));
      assertDenied(asOther.chunkToken(new Request(Access.READ, chunk.handle())));
      assertDenied(asOther.chunkToken(new Request(Access.STATUS, chunk.handle())));
      assertDenied(asOther.chunkToken(new Request(Access.WRITE, chunk.handle(), 1)));
      assertDenied(asOther.layout(chunk.spec().file(), 0, 1));
      assertDenied(asOther.chunkLayout(chunk.handle(), 0, 0));
      assertDenied(asOther.chunkLayout(chunk.handle(), 0, 1));
      assertDenied(asOther.reportSilent(chunk.handle(), 1, true));
      assertDenied(asOther.reportDamaged(chunk.handle(), at.member().server(), 0));

      ErrorCode borrowed;
      do {
        String token = master.chunkToken(new Request(Access.READ, chunk.handle())).join().text();
        borrowed = refusal(read(server.withAccessToken(token), chunk, 1, ReadMode.STALE_OK));
      } while (borrowed == ErrorCode.BUSY); // On a slow machine its key may have expired.
      assertThat(borrowed).isEqualTo(ErrorCode.PERMISSION);

      SmallFiles.Reservation reserved =
          master
              .reserveChunks(
                  new RequestId(new ClientId(1, 1), 1, 1, 0), 1, 1, List.of(), Locality.UNKNOWN)
              .join();
      assertDenied(asOther.chunkToken(new Request(Access.STORE, reserved.firstChunk())));
      assertDenied(
          asOther.chunkToken(
              new Request(Access.WRITE, chunk.handle(), reserved.session().value())));
      CompletableFuture<String> outcome = new CompletableFuture<>();
      server
          .mutate(answer -> outcome.complete(answer.toString()), outcome::complete)
          .send(
              new Frame(
                  chunk.spec().file(),
                  chunk.handle(),
                  1,
                  0,
                  reserved.session(),
                  1,
                  1,
                  0,
                  MutationKind.SEAL,
                  0,
                  false,
                  Checksums.NONE,
                  ByteBuffer.allocate(0),
                  Optional.empty()));
      assertThat(outcome.get()).contains("PERMISSION", "access token");
      AuditLines.await(cluster, "analyst", "GetChunkToken", "PERMISSION", "WRITE");
    } finally {
      owner.close();
      other.close();
    }
  }

  @Test
  void transfersOutliveTokensKeysAndTheMaster() throws Exception {
    RemoteNetwork raw = network(ETL);
    try (LeaseFs etl = cluster.connect(ETL);
        FileWriter writer = etl.create("/shared/long", PRIVATE);
        FileReader reader = etl.open("/shared/long")) {
      writeAndReadBack(writer, reader);
      ChunkLayout chunk = etl.layout("/shared/long").chunks().getFirst();
      String first =
          raw.master(cluster.masterAddress())
              .chunkToken(new Request(Access.READ, chunk.handle()))
              .join()
              .text();
      long keyExpiry = System.nanoTime() + 2 * TTL.toNanos();
      while (System.nanoTime() < keyExpiry) {
        writeAndReadBack(writer, reader);
        Thread.sleep(50);
      }
      cluster.master().kill();
      cluster.startMaster();
      writeAndReadBack(writer, reader);
      writer.sync();
      ChunkApi server = raw.chunkServer(chunk.locations().getFirst().address());
      assertThat(refusal(read(server.withAccessToken(first), chunk, 1, ReadMode.STALE_OK)))
          .isEqualTo(ErrorCode.BUSY);
    } finally {
      raw.close();
    }
  }

  @ParameterizedTest
  @EnumSource(Role.class)
  void eachRoleMayCallExactlyItsRoutes(Role role) throws Exception {
    callAll(
        https(issue("some-" + role, role)),
        route ->
            role == Role.ADMIN
                    || (role == Role.USER && FOR_USERS.contains(route))
                    || route.equals("/metrics")
                    || OPEN.contains(route)
                ? "admitted"
                : "403");
  }

  @Test
  void badCertificatesReachNoRouteAndNoneOnlyTheOpenOnes() throws Exception {
    callAll(browser(), route -> OPEN.contains(route) ? "admitted" : "401");
    callAll(https(cluster.issueExpired(new Identity("expired", Role.ADMIN))), _ -> "no connection");
    callAll(https(cluster.issueForeign(new Identity("foreign", Role.ADMIN))), _ -> "no connection");
  }

  @Test
  void aLinkLogsInOnceUntilLogoutOrRevocation() throws Exception {
    try (HttpClient operator = https(issue("operator", Role.ADMIN));
        HttpClient browser = browser()) {
      assertThat(get(browser, cluster.master(), "/health").body())
          .contains("serving")
          .doesNotContain("cluster");
      String code = post(operator, "/auth/code", "").body();
      assertThat(
              post(browser, "/auth/login", code).headers().firstValue("Set-Cookie").orElseThrow())
          .contains("Secure", "HttpOnly", "SameSite=Strict");
      assertThat(post(browser, "/auth/login", code).statusCode()).isEqualTo(401);
      String cookie = logIn(operator, browser);
      assertThat(withCookie(browser, "GET", "/console/files", cookie)).isEqualTo(200);
      assertThat(withCookie(browser, "POST", "/auth/code", cookie)).isEqualTo(403);
      assertThat(withCookie(browser, "POST", "/auth/logout", cookie)).isEqualTo(204);
      assertThat(withCookie(browser, "GET", "/console/files", cookie)).isEqualTo(401);
      cookie = logIn(operator, browser);
      admin.admin().identities().setRevoked("operator", true).join();
      assertThat(withCookie(browser, "GET", "/console/files", cookie)).isEqualTo(403);
    }
  }

  @Test
  void theConsoleAcceptsAnUploadThatFitsBesideAnOpenChunk() throws Exception {
    admin.mkdir("/tight", false, 0777);
    admin.setQuota("/tight", new Quota(1 << 20, Quota.UNLIMITED));
    try (var open = admin.createWithChunk("/tight/open", CreateOptions.DEFAULT);
        HttpClient user = https(issue("carol", Role.USER))) {
      open.write(new byte[1], 0, 1);
      open.flush();
      assertThat(upload(user, "/tight/fits", "x".repeat(600_000))).isEqualTo(200);
    }
  }

  @Test
  void theConsoleShowsAUserOnlyThatUsersClients() throws Exception {
    try (LeaseFs dora = cluster.connect(new Identity("dora", Role.USER));
        FileWriter _ = dora.create("/shared/held-by-dora", PRIVATE);
        HttpClient owner = https(issue("dora", Role.USER));
        HttpClient other = https(issue("emil", Role.USER));
        HttpClient operator = https(cluster.clientConfig().credentials().orElseThrow())) {
      String id = ClientKey.of(dora.client()).toString();
      for (HttpClient viewer : List.of(owner, operator)) {
        assertThat(console(viewer, "clients").body()).contains(id, "\"identity\":\"dora\"");
        assertThat(console(viewer, "client?id=" + id).body()).contains("/shared/held-by-dora");
      }
      assertThat(console(other, "clients?all=1").body()).contains("entries").doesNotContain(id);
      assertThat(console(other, "client?id=" + id).statusCode()).isEqualTo(404);

      // The other user asks between two answers that show the client as busy.
      boolean before;
      String seen;
      do {
        dora.setMode("/shared/held-by-dora", 0600);
        before = console(owner, "activity").body().contains(id);
        seen = console(other, "activity").body();
      } while (!before || !console(owner, "activity").body().contains(id));
      assertThat(seen).contains("activeClients").doesNotContain(id, "dora");
    }
  }

  @Test
  void theConsoleRefusesAnUploadToAStandby() throws Exception {
    admin.mkdir("/standby", false, 0777);
    var mirrors = new RoutedMirrors(InternalAccess.files(admin).router());
    var peer = new MirrorApi.Peer("main", new FilePath("/standby"));
    var pair =
        new MirrorStep.Pair("pair", MirrorApi.Role.STANDBY, peer, new MirrorApi.Settings(0, 0));
    MirrorApi.State standby = LeaseFs.join(mirrors.pair(peer.directory(), pair)).state();
    try (HttpClient user = https(issue("carol", Role.USER))) {
      assertThat(upload(user, "/standby/file", "x")).isEqualTo(403);
    } finally {
      LeaseFs.join(mirrors.end(standby));
    }
  }

  @Test
  void theConsoleActsWithThePermissionsOfItsUser() throws Exception {
    admin.mkdir("/team", false, 0770);
    admin.setOwner("/team", null, "data");
    admin.setQuota("/team", new Quota(10 << 20, Quota.UNLIMITED));
    String large = "0123456789".repeat(300_000);
    try (HttpClient member =
            https(cluster.authority().issue(new Identity("ann", Role.USER, List.of("data"))));
        HttpClient outsider = https(issue("bob", Role.USER))) {
      assertThat(upload(member, "/team/large", large)).isEqualTo(200);
      assertThat(upload(member, "/team/page.html", "<script></script>")).isEqualTo(200);
      assertThat(upload(member, "/team/page.html", "again")).isEqualTo(409);
      assertThat(upload(member, "/team/huge", large.repeat(3))).isEqualTo(400);
      assertThat(post(member, "/console/upload?path=/team/short&size=9", "short").body())
          .contains("nothing was stored");
      assertThat(admin.list("/team", "", 10))
          .extracting(file -> file.path().name() + " " + file.owner())
          .containsExactly("large ann", "page.html ann");
      assertThat(
              AuditLines.await(cluster, "ann", "WriteFiles", "OK", "/team/page.html")
                  .get("viaMaster")
                  .getAsString())
          .isEqualTo("master1");

      assertThat(console(member, "download?path=/team/large").body()).isEqualTo(large);
      HttpResponse<String> page = console(member, "download?path=/team/page.html");
      assertThat(page.headers().firstValue("Content-Type")).contains("application/octet-stream");
      assertThat(page.headers().firstValue("Content-Disposition").orElseThrow())
          .startsWith("attachment");
      assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
          .startsWith("sandbox");

      String delete = "/console/change?action=delete&path=/team/large";
      assertThat(console(outsider, "download?path=/team/large").statusCode()).isEqualTo(403);
      assertThat(console(outsider, "files?path=/team").statusCode()).isEqualTo(403);
      assertThat(console(outsider, "files?filter=team").body())
          .contains("/team")
          .doesNotContain("totals", "maxBytes");
      assertThat(console(member, "files?filter=team").body()).contains("totals", "maxBytes");
      assertThat(upload(outsider, "/team/mine", "text")).isEqualTo(403);
      assertThat(post(outsider, delete, "").statusCode()).isEqualTo(403);

      String snapshot = "/console/change?action=create-snapshot&path=/team/own&name=first";
      assertThat(post(member, "/console/change?action=mkdir&path=/team/own", "").statusCode())
          .isEqualTo(200);
      assertThat(post(outsider, snapshot, "").statusCode()).isEqualTo(403);
      assertThat(post(member, snapshot, "").statusCode()).isEqualTo(200);
      assertThat(console(member, "snapshots?path=/").body()).contains("first");
      assertThat(console(outsider, "snapshots?path=/").body()).doesNotContain("first");
      assertThat(console(outsider, "diff?path=/team/own&from=first").statusCode()).isEqualTo(403);

      String restore =
          "/console/change?action=restore&path=/team/large&id=" + admin.stat("/team/large").id();
      assertThat(post(member, delete, "").statusCode()).isEqualTo(200);
      assertThat(console(member, "trash").body()).contains("/team/large");
      assertThat(console(outsider, "trash").body()).doesNotContain("/team");
      assertThat(console(member, "versions?path=/team/large").body()).contains("TRASH");
      assertThat(console(outsider, "versions?path=/team/large").body()).doesNotContain("TRASH");
      assertThat(post(outsider, "/console/restore?path=/team/large", "").statusCode())
          .isIn(403, 404);
      assertThat(admin.exists("/team/large")).isFalse();
      assertThat(post(outsider, restore, "").statusCode()).isEqualTo(404);
      assertThat(post(member, restore + "0", "").statusCode()).isEqualTo(400);
      assertThat(post(member, restore, "").statusCode()).isEqualTo(200);
      assertThat(admin.stat("/team/large").lengthBytes()).isEqualTo(large.length());
    }
  }

  @Test
  void onlyAMasterMayActForAClientThatIsNotRevoked() {
    Identity gone = new Identity("gone", Role.USER);
    admin.admin().identities().setRevoked(gone.name(), true).join();
    for (Role role : Role.values()) {
      try (Channels channels =
          new Channels("acting", 1).secure(Tls.load(issue("acting-" + role, role)))) {
        Function<Identity, RemoteMaster> actFor =
            user -> RemoteMaster.onBehalfOf(user, channels, cluster.masterAddress(), TIMEOUT_NANOS);
        if (role == Role.MASTER) {
          assertThat(actFor.apply(ETL).identities().whoAmI().join()).contains(ETL);
          assertDenied(actFor.apply(ETL).events(0, 1, 0));
          assertDenied(actFor.apply(gone).identities().whoAmI());
          assertDenied(actFor.apply(new Identity("cs1", Role.CHUNKSERVER)).identities().whoAmI());
        } else {
          assertDenied(actFor.apply(ETL).identities().whoAmI());
        }
      }
    }
  }

  private static HttpResponse<String> console(HttpClient client, String page) throws Exception {
    return get(client, cluster.master(), "/console/" + page);
  }

  private static int upload(HttpClient client, String path, String text) throws Exception {
    return post(client, "/console/upload?path=" + path + "&size=" + text.length(), text)
        .statusCode();
  }

  private static void writeAndReadBack(FileWriter writer, FileReader reader) {
    long at = writer.written();
    writer.write(ByteBuffer.allocate(8).putLong(0, at));
    writer.flush();
    assertThat(reader.length()).isEqualTo(at + 8);
    ByteBuffer back = ByteBuffer.allocate(8);
    reader.readFully(at, back);
    assertThat(back.getLong(0)).isEqualTo(at);
  }

  private static CompletableFuture<?> read(
      ChunkApi server, ChunkLayout chunk, long bytes, ReadMode mode) {
    return server.read(
        new ChunkApi.ReadRequest(chunk.handle(), 1, chunk.seal(), 0, bytes, mode), _ -> {});
  }

  private static ErrorCode refusal(CompletableFuture<?> call) {
    Throwable failure = call.handle((_, thrown) -> thrown).join();
    assertThat(failure).isNotNull();
    return Futures.failureOf(failure).code();
  }

  private static void assertDenied(CompletableFuture<?> call) {
    assertThat(refusal(call)).isEqualTo(ErrorCode.PERMISSION);
  }

  private static RemoteNetwork network(Identity identity) {
    return new RemoteNetwork(
        TIMEOUT_NANOS, false, Optional.of(cluster.authority().issue(identity)));
  }

  private static void callAll(HttpClient client, Function<String, String> expected)
      throws Exception {
    try (client;
        HttpClient lister = https(cluster.clientConfig().credentials().orElseThrow())) {
      for (ServerChild server : cluster.servers()) {
        Set<String> routes =
            JsonParser.parseString(get(lister, server, "/routes").body())
                .getAsJsonObject()
                .keySet();
        assertThat(routes)
            .contains(server.equals(cluster.master()) ? "/console/files" : "/metrics");
        for (String route : routes) {
          String outcome;
          try {
            int status = get(client, server, route).statusCode();
            outcome = status == 401 || status == 403 || status == 500 ? "" + status : "admitted";
          } catch (IOException refused) {
            outcome = "no connection";
          }
          assertThat(outcome).as("%s %s", server.name(), route).isEqualTo(expected.apply(route));
        }
      }
    }
  }

  private static String logIn(HttpClient operator, HttpClient browser) throws Exception {
    return post(browser, "/auth/login", post(operator, "/auth/code", "").body())
        .headers()
        .firstValue("Set-Cookie")
        .orElseThrow()
        .split(";", 2)[0];
  }

  private static int withCookie(HttpClient client, String method, String route, String cookie)
      throws Exception {
    return client
        .send(
            to(cluster.master(), route)
                .header("Cookie", cookie)
                .method(method, HttpRequest.BodyPublishers.noBody())
                .build(),
            HttpResponse.BodyHandlers.discarding())
        .statusCode();
  }

  private static HttpResponse<String> get(HttpClient client, ServerChild server, String route)
      throws Exception {
    return client.send(to(server, route).build(), HttpResponse.BodyHandlers.ofString());
  }

  private static HttpResponse<String> post(HttpClient client, String route, String body)
      throws Exception {
    return client.send(
        to(cluster.master(), route).POST(HttpRequest.BodyPublishers.ofString(body)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder to(ServerChild server, String route) {
    return HttpRequest.newBuilder(URI.create("https://" + server.fact("admin") + route));
  }

  private static Credentials issue(String name, Role role) {
    return cluster.authority().issue(new Identity(name, role));
  }

  private static HttpClient https(Credentials credentials) {
    return HttpClient.newBuilder().sslContext(Tls.load(credentials).jdkContext()).build();
  }

  /** Trusts the cluster's CA and has no certificate. */
  private static HttpClient browser() throws Exception {
    KeyStore roots = KeyStore.getInstance(KeyStore.getDefaultType());
    roots.load(null, null);
    try (InputStream ca =
        Files.newInputStream(cluster.clientConfig().credentials().orElseThrow().ca())) {
      roots.setCertificateEntry(
          "ca", CertificateFactory.getInstance("X.509").generateCertificate(ca));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(roots);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(null, trust.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(context).build();
  }
}
