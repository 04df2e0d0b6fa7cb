package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Joiner;
import io.leasefs.chunkserver.ChunkServerMain;
import io.leasefs.client.CacheOptions;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileReader;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.ChunkTokens;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three masters and two chunkservers with mutual TLS, used through the command line. */
@Tag("slow")
@Timeout(300)
class SecureClusterTest {
  private static final Identity ETL = new Identity("etl", Role.USER);
  private static final long TIMEOUT_NANOS = 60_000_000_000L;

  @TempDir static Path directory;
  @TempDir Path home;
  private static MiniCluster cluster;
  private static String masters;
  private static Credentials admin;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 2, List.of("--replication", "2"), List.of())
                .withMasters(3)
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    masters = Joiner.on(',').join(cluster.masterAddresses());
    admin = cluster.clientConfig().credentials().orElseThrow();
  }

  @AfterAll
  static void stop() {
    cluster.servers().forEach(ServerChild::kill);
    cluster.close();
  }

  @Test
  void anIssuedCertificateWorksThroughAContext() throws Exception {
    String[] issue = {
      "certs",
      "issue",
      "ops",
      "--role",
      "admin",
      "--dir",
      admin.ca().getParent().toString(),
      "--out",
      "mine"
    };
    shell().run(issue).mustBe(0);
    shell().run(issue).mustFail(4, "already has a certificate");
    run(Credentials.in(Path.of("mine"), "ops"), "context", "add", "prod", masters).mustBe(0);

    byte[] data = new byte[6 << 20];
    new Random(1).nextBytes(data);
    Shell elsewhere = shell().in(directory);
    elsewhere.pipe(data, "put", "-", "/data").mustBe(0);
    assertThat(elsewhere.run("cat", "/data").mustBe(0).outBytes()).isEqualTo(data);
  }

  @Test
  void oneCommandGivesAUserADirectoryThatOthersCannotChange() throws IOException {
    Credentials owner = cluster.authority().issue(new Identity("loader", Role.USER));
    Credentials other = cluster.authority().issue(new Identity("guest", Role.USER));
    assertThat(as(owner, "mkdir /home").mustFail(5, "permission denied").err()).contains("--owner");
    as(admin, "mkdir --owner loader /home").mustBe(0);
    Files.write(home.resolve("large"), new byte[1 << 20]);
    as(owner, "put -p large /home/a/large").mustBe(0);
    as(owner, "chmod -R a-w /home/a").mustBe(0);
    as(owner, "cp -r /home/a /home/b").mustBe(0);
    as(owner, "setrep -w 2 /home/b/large").mustBe(0);
    as(owner, "chmod -R 0 /home/a").mustBe(0);
    as(owner, "chmod -R u+rX /home/a").mustBe(0);

    assertThat(as(other, "ls -R -1 /home").mustBe(5).outLines())
        .containsExactly("/home/a", "/home/b", "/home/b/large");
    assertThat(as(other, "cat /home/b/large").mustBe(0).outBytes()).hasSize(1 << 20);
    as(admin, "mkdir --owner guest /guest").mustBe(0);
    assertThat(as(other, "cp /home/b/large /guest/plain").mustBe(0).err()).contains("owner");
    assertThat(as(other, "cp -p /home/b/large /guest/exact").mustBe(1).err()).contains("owner");
    as(other, "cp -p /guest/plain /guest/own").mustBe(0);
    for (int run = 0; run < 2; run++) {
      as(other, "sync -a --remote /home/b /guest/b").mustBe(1);
    }
    for (String line :
        List.of(
            "cat /home/a/large",
            "stat /home/a/none",
            "du -s /home",
            "rm /home/b/large",
            "chown guest /home")) {
      as(other, line).mustFail(5, "permission denied");
    }
  }

  @Test
  void listsAndDeletesVersionsBelowADirectoryThatCannotBeListed() throws IOException {
    Credentials user = cluster.authority().issue(new Identity("tenant", Role.USER));
    Files.writeString(home.resolve("text"), "text");
    as(admin, "mkdir --mode 711 /tenants").mustBe(0);
    as(admin, "versioning enable --yes /tenants").mustBe(0);
    as(admin, "mkdir --owner tenant /tenants/own").mustBe(0);
    for (int i = 0; i < 2; i++) {
      as(user, "put -f text /tenants/own/f").mustBe(0);
      as(admin, "put -f text /tenants/notice").mustBe(0);
    }

    assertThat(as(user, "versioning ls /tenants/own").mustBe(0).out()).contains("current", "old");
    assertThat(as(user, "versioning ls /tenants/notice").mustBe(0).out())
        .contains("current")
        .doesNotContain("old");
    as(user, "versioning ls /tenants").mustFail(5, "permission denied");
    assertThat(as(user, "versioning rm --old -r --yes /tenants/own").mustBe(0).out())
        .contains("removed 1 version");
  }

  @Test
  void aUserMovesOutOfAVersionedBucketUnlessAScheduleWouldBeLost() throws IOException {
    Credentials user = cluster.authority().issue(new Identity("mover", Role.USER));
    Files.writeString(home.resolve("text"), "text");
    as(admin, "mkdir --owner mover /move-from /move-to").mustBe(0);
    as(user, "versioning enable --yes /move-from").mustBe(0);
    as(user, "put -p text /move-from/d/sub/f").mustBe(0);
    as(user, "chmod 640 /move-from/d/sub/f").mustBe(0);
    as(user, "chmod 750 /move-from/d/sub").mustBe(0);
    as(user, "put -p text /move-from/scheduled/f").mustBe(0);
    as(user, "snapshot schedule --every 1d --keep 7d /move-from/scheduled").mustBe(0);

    as(user, "mv /move-from/scheduled /move-to").mustFail(4, "snapshot schedule");
    as(user, "mv /move-from/d /move-to").mustBe(0);
    assertThat(as(user, "ls -R -1 /move-from /move-to").mustBe(0).outLines())
        .containsExactly(
            "/move-from/scheduled",
            "/move-from/scheduled/f",
            "/move-to/d",
            "/move-to/d/sub",
            "/move-to/d/sub/f");
    assertThat(as(user, "stat -c {owner}:{mode} /move-to/d/sub /move-to/d/sub/f").outLines())
        .containsExactly("mover:0750", "mover:0640");
    assertThat(as(user, "cat /move-to/d/sub/f").mustBe(0).out()).isEqualTo("text");
    assertThat(as(user, "versioning ls /move-from/d/sub/f").mustBe(0).out())
        .contains("marker", "old");
    as(user, "snapshot unschedule /move-from/scheduled").mustBe(0);
  }

  @Test
  void syncIntoASharedDirectoryOnlyWarnsAboutItsAttributes() throws IOException {
    Credentials member =
        cluster.authority().issue(new Identity("member", Role.USER, List.of("data")));
    as(admin, "mkdir --mode 770 --owner :data /shared").mustBe(0);
    Files.writeString(Files.createDirectory(home.resolve("reports")).resolve("one"), "1");
    assertThat(as(member, "sync reports /shared").mustBe(0).err())
        .contains("/shared: warning", "1 copied");
    assertThat(as(member, "sync reports /shared").mustBe(0).err()).contains("0 copied");
  }

  @Test
  void writeAndTruncateNeedOnlyWritePermission() throws IOException {
    Credentials user = cluster.authority().issue(new Identity("writer", Role.USER));
    Files.writeString(home.resolve("digits"), "0123456789");
    Files.writeString(home.resolve("letter"), "x");
    as(admin, "put digits /drop").mustBe(0);
    as(admin, "chmod 622 /drop").mustBe(0);
    as(user, "cat /drop").mustFail(5, "permission denied");

    as(user, "write --offset 1 letter /drop").mustBe(0);
    as(user, "truncate -s 5 /drop").mustBe(0);

    assertThat(as(admin, "cat /drop").mustBe(0).out()).isEqualTo("0x234");
  }

  @Test
  void chmodOfADirectoryEndsCachedAccessBelowIt() {
    Credentials reader = cluster.authority().issue(new Identity("reader", Role.USER));
    try (LeaseFs owner = cluster.connect();
        LeaseFs cached =
            LeaseFs.connect(
                cluster
                    .clientConfig()
                    .withCredentials(reader)
                    .withCache(CacheOptions.named("reader")))) {
      try (FileWriter writer =
          owner.create("/cached/open", CreateOptions.DEFAULT.withParents(true).withMode(0600))) {
        writer.write(new byte[1]);
        writer.flush();
        assertThat(cached.stat("/cached/open").owner()).isEqualTo("admin");
        assertThat(owner.stat("/cached/open").owner()).isEqualTo("admin");
      }
      assertThatThrownBy(() -> cached.open("/cached/open"))
          .hasMessageContaining("permission denied");
      assertThatThrownBy(() -> cached.checkAccess("/cached", FileMode.WRITE))
          .hasMessageContaining("permission denied");
      owner.create("/cached/empty", CreateOptions.DEFAULT.withMode(0600)).close();
      while (cached.cacheStatistics().hits() == 0) {
        assertThat(cached.exists("/cached/empty")).isTrue();
      }
      assertThatThrownBy(() -> cached.open("/cached/empty"))
          .hasMessageContaining("permission denied");
      owner.mkdirs("/cached/a/b");
      for (long hits = cached.cacheStatistics().hits(); cached.cacheStatistics().hits() == hits; ) {
        assertThat(cached.exists("/cached/a/b")).isTrue();
      }
      owner.setMode("/cached", 0700);
      assertThatThrownBy(() -> cached.stat("/cached/a/b"))
          .hasMessageContaining("permission denied");
    }
  }

  private CommandLineRun as(Credentials caller, String line) {
    return run(caller, ("-m " + masters + " " + line).split(" ", -1));
  }

  @Test
  void chunkserverThatWritesNeedIsNotRevokedWithoutForce() {
    as(admin, "identity revoke cs1").mustFail(9, "--force");
    assertThat(as(admin, "identity revoked").mustBe(0).out()).doesNotContain("cs1");
  }

  @Test
  void hostsWithUnderscoresAreNamedWhereTheyCannotBeUsed() {
    as(admin, "masters add 9=fs_9:9801").mustFail(2, "'fs_9' cannot be used");
    as(admin, "console fs_9:9802").mustFail(2, "'fs_9' cannot be used");
  }

  @Test
  void variablesGiveCredentials() {
    new Shell(
            Map.of(
                "HOME",
                home.toString(),
                "LEASEFS_TLS_CERT",
                admin.cert().toString(),
                "LEASEFS_TLS_KEY",
                admin.key().toString(),
                "LEASEFS_TLS_CA",
                admin.ca().toString()))
        .run("-m", masters, "--stale-ok", "stat", "/")
        .mustBe(0);
  }

  @Test
  void badCredentialsEndACommandThatHasNoTimeout() {
    String[] ls = {"-q", "--timeout", "0", "-m", masters, "ls", "/"};
    shell().run(ls).mustFail(5, "the server requires TLS");
    run(cluster.issueExpired(ETL), ls).mustFail(5, "etl.crt expired at");
    run(cluster.issueForeign(ETL), ls).mustFail(5, "etl.crt was not issued by a CA in");
    run(Credentials.in(home, "none"), ls).mustFail(2, "none.crt", "no such file");
    shell()
        .run("-m", masters, "ls", "/", "--tls-cert", "etl.crt")
        .mustFail(2, "--tls-key is missing");
  }

  @Test
  void theRaftPortAdmitsOnlyMasters() throws Exception {
    ServerAddress raft;
    try (LeaseFs client = cluster.connect()) {
      raft = LeaseFs.join(client.admin().masters().list()).getFirst().raftAddress();
    }
    assertThat(speaksHttp2(raft, cluster.authority().issue(new Identity("master2", Role.MASTER))))
        .isTrue();
    for (Role role : List.of(Role.USER, Role.ADMIN, Role.CHUNKSERVER)) {
      assertThat(speaksHttp2(raft, cluster.authority().issue(new Identity("master2", role))))
          .as("%s", role)
          .isFalse();
    }
    assertThat(speaksHttp2(raft, cluster.issueForeign(new Identity("master2", Role.MASTER))))
        .isFalse();
  }

  @Test
  void theAdminPortUsesHttps() throws Exception {
    assertThat(metrics(cluster.chunkServers().getFirst()))
        .contains("leasefs_tls_certificate_expiry_seconds");
  }

  @Test
  void aSealedFileIsReadOverTheDirectPort() throws Exception {
    byte[] data = new byte[3 << 20];
    new Random(2).nextBytes(data);
    try (LeaseFs owner = cluster.connect();
        FileWriter writer = owner.create("/direct", CreateOptions.DEFAULT.withMode(0644))) {
      writer.write(data);
    }
    try (LeaseFs user = cluster.connect(ETL)) {
      double before;
      do { // Reads use gRPC until the client has the offer and the replica is sealed.
        before = directReadBytes();
        ByteBuffer read = ByteBuffer.allocate(data.length);
        try (FileReader reader = user.open("/direct")) {
          reader.read(0, read);
        }
        assertThat(read.flip()).isEqualTo(ByteBuffer.wrap(data));
      } while (directReadBytes() - before < data.length);
    }
  }

  @Test
  void aHandleAndAnothersTokenGiveNoDirectRead() throws Exception {
    RemoteNetwork owner = new RemoteNetwork(TIMEOUT_NANOS, false, Optional.of(admin));
    RemoteNetwork other =
        new RemoteNetwork(TIMEOUT_NANOS, false, Optional.of(cluster.authority().issue(ETL)));
    try (LeaseFs fs = cluster.connect()) {
      try (FileWriter writer = fs.create("/secret", CreateOptions.DEFAULT.withMode(0600))) {
        writer.write(new byte[] {42});
      }
      ChunkLayout chunk = fs.layout("/secret").chunks().getFirst();
      String token =
          owner
              .master(cluster.leader().address())
              .chunkToken(new ChunkTokens.Request(ChunkTokens.Access.READ, chunk.handle()))
              .join()
              .text();
      while (readDirectly(owner, chunk, token).isEmpty()) {
        Thread.sleep(10); // The replica is not sealed yet.
      }
      assertThat(readDirectly(owner, chunk, token)).containsExactly(42);
      assertThat(readDirectly(other, chunk, token)).isEmpty();
      assertThat(readDirectly(other, chunk, "")).isEmpty();
      String server = chunk.locations().getFirst().member().server().name();
      Path audit = cluster.folder().resolve(server).resolve("audit.jsonl");
      while (!Files.readString(audit).contains("etl sent no valid access token")) {
        Thread.sleep(10);
      }
      assertThat(Files.readString(audit))
          .contains("\"action\":\"DirectRead\"", "was not issued to etl")
          .doesNotContain(token);
    } finally {
      owner.close();
      other.close();
    }
  }

  /** Returns the chunk's first byte, or nothing if the server refuses the request. */
  private static List<Integer> readDirectly(RemoteNetwork network, ChunkLayout chunk, String token)
      throws InterruptedException {
    ServerAddress server = chunk.locations().getFirst().address();
    DirectReads direct =
        network.directReads().withAccessTokens(_ -> CompletableFuture.completedFuture(token));
    while (!direct.isOffered(server)) {
      Thread.sleep(10);
    }
    var range = new DirectReads.ChunkRange(chunk.handle(), chunk.seal().orElseThrow(), 0, 1);
    ByteBuffer first = ByteBuffer.allocate(1);
    try (var reader = Objects.requireNonNull(direct.open(server, range, TIMEOUT_NANOS))) {
      reader.read(first, 0);
      return List.of((int) first.get(0));
    } catch (IOException e) {
      assertThat(e).hasMessageContaining("refused");
      return List.of();
    }
  }

  private static double directReadBytes() throws Exception {
    double total = 0;
    for (ServerChild server : cluster.chunkServers()) {
      total +=
          metrics(server)
              .lines()
              .filter(line -> line.startsWith("leasefs_direct_read_bytes_total"))
              .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
              .findFirst()
              .orElseThrow();
    }
    return total;
  }

  private static String metrics(ServerChild server) throws Exception {
    URI metrics = URI.create("https://" + server.fact("admin") + "/metrics");
    try (HttpClient http =
        HttpClient.newBuilder().sslContext(Tls.load(admin).jdkContext()).build()) {
      return http.send(HttpRequest.newBuilder(metrics).build(), BodyHandlers.ofString()).body();
    }
  }

  @Test
  void aServerDoesNotStartWithAnUnsuitableCertificate() {
    Identity cs9 = new Identity("cs9", Role.CHUNKSERVER);
    Map.of(
            admin,
            "is for admin admin, not for chunkserver cs9",
            cluster.issueExpired(cs9),
            "expired at",
            cluster.issueForeign(cs9),
            "was not issued by a CA in")
        .forEach((files, reason) -> {
          List<String> flags = new ArrayList<>(files.flags());
          flags.addAll(List.of("--name", "cs9", "--data", home.toString(), "--master", masters));
          assertThatThrownBy(() -> ChunkServerMain.within(flags)).hasMessageContaining(reason);
        });
  }

  private static boolean speaksHttp2(ServerAddress server, Credentials files) {
    try (SSLSocket socket =
        (SSLSocket)
            Tls.load(files)
                .jdkContext()
                .getSocketFactory()
                .createSocket(server.host(), server.port())) {
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      return socket.getInputStream().read() >= 0;
    } catch (IOException refused) {
      return false;
    }
  }

  private Shell shell() {
    return new Shell(Map.of("HOME", home.toString())).in(home);
  }

  private CommandLineRun run(Credentials files, String... arguments) {
    return shell()
        .run(Stream.concat(files.flags().stream(), Stream.of(arguments)).toArray(String[]::new));
  }
}
