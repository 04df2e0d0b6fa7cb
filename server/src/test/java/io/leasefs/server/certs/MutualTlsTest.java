package io.leasefs.server.certs;

import static io.leasefs.server.certs.CertificateAuthority.LOOPBACK;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.ClusterApi;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.rpc.MasterServer;
import io.leasefs.server.rpc.Servers;
import java.lang.reflect.Proxy;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Handshakes between real channels and listeners. */
class MutualTlsTest {
  private static final Identity ETL = new Identity("etl", Role.USER);
  private static final Identity MASTER = new Identity("master1", Role.MASTER);
  private static final Identity CS1 = new Identity("cs1", Role.CHUNKSERVER);
  private static final long TIMEOUT = TimeUnit.SECONDS.toNanos(30);
  private static final Instant PAST = Instant.parse("2020-01-01T00:00:00Z");
  private static final Instant FUTURE = Instant.parse("2120-01-01T00:00:00Z");

  private static final String ADMITTED = "the call arrived";

  @TempDir Path directory;
  private final List<AutoCloseable> open = new ArrayList<>();
  private CertificateAuthority ca;

  @BeforeEach
  void createAuthority() {
    ca = CertificateAuthority.create(directory);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable part : open) {
      part.close();
    }
  }

  @Test
  void onlyAMasterIsAcceptedAsAMaster() {
    Channels client = client(tls(ETL));
    assertThat(call(client, listen(tls(MASTER)))).contains(ADMITTED);
    for (Role role : List.of(Role.USER, Role.ADMIN, Role.CHUNKSERVER)) {
      assertThat(call(client, listen(tls(new Identity("master1", role)))))
          .endsWith("is for " + role + " master1, not for a master");
    }
  }

  @Test
  void aConnectionToAChunkserverIsNotReusedForAnotherRoleOrName() {
    Channels client = client(tls(ETL));
    ServerAddress server = listen(tls(CS1));
    assertThat(outcome(new RemoteChunkServer(client, server, TIMEOUT).fault("heal", List.of())))
        .contains("does not offer");
    assertThat(call(client, server)).endsWith("not for a master");
    assertThat(
            outcome(
                new RemoteChunkServer(client, server, TIMEOUT, new ServerId("cs2"), "")
                    .fault("heal", List.of())))
        .endsWith("is for chunkserver cs1, not for chunkserver cs2");
    assertThat(
            outcome(
                new RemoteChunkServer(client, listen(tls(ETL)), TIMEOUT).fault("heal", List.of())))
        .endsWith("is for user etl, not for a chunkserver");
  }

  @Test
  void invalidServerCertificatesAreRefused() {
    Channels client = client(tls(ETL));
    assertThat(call(client, listen(expired(MASTER))))
        .contains("the server's certificate expired at");
    assertThat(call(client, listen(foreign(MASTER))))
        .contains("the server's certificate was not issued by a CA in");
    assertThat(
            call(
                client, listen(Tls.load(ca.issue(MASTER, List.of("other.example"), PAST, FUTURE)))))
        .contains("the server's certificate is not valid", "IP address 127.0.0.1");
  }

  @Test
  void invalidClientCertificatesAreRefused() {
    ServerAddress server = listen(tls(MASTER));
    assertRefused(client(expired(ETL)), server, "etl.crt expired at");
    assertRefused(client(foreign(ETL)), server, "etl.crt was not issued by a CA in");
  }

  @Test
  void aMismatchOfTlsAndPlaintextIsExplained() {
    assertRefused(client(null), listen(tls(MASTER)), "the server requires TLS");
    assertRefused(client(tls(ETL)), listen(null), "the server does not use TLS");
  }

  @Test
  @Timeout(60)
  void renewedCertificatesAreUsedWithoutARestart() throws Exception {
    Tls master = expired(MASTER);
    Tls user = expired(ETL);
    ServerAddress server = listen(master);
    Channels client = client(user);
    assertRefused(client, server, "expired at");
    renew(ca, MASTER, master);
    renew(ca, ETL, user);
    while (master.version() == 0 || user.version() == 0) {
      Thread.sleep(20);
    }
    assertThat(call(client, server)).contains(ADMITTED);
  }

  @Test
  void certificatesSurviveARenewalOfTheirCaByAnotherTool() throws Exception {
    openssl("req -x509 -key ca.key -subj /CN=root -set_serial 1 -out ca.crt");
    Credentials files = CertificateAuthority.open(directory).issue(MASTER);
    openssl("req -x509 -key ca.key -subj /CN=root -set_serial 2 -out ca.crt");
    assertThat(CertificateAuthority.open(directory).addTo(files.ca())).isEqualTo(1);
    assertThat(Tls.load(files).problem()).isEmpty();
  }

  @Test
  void renewalsKeepKeysAndHosts() {
    Tls master = expired(MASTER);
    Tls userWithOldFiles = tls(ETL);
    ServerAddress server = listen(master);
    ca.renewSelf(FUTURE);
    CertificateAuthority renewed = CertificateAuthority.open(directory);
    renewed.addTo(master.credentials().ca());
    assertThat(renewed.renew(master.credentials().cert(), FUTURE)).isEqualTo(MASTER);
    master.reload();
    assertThat(master.expiry()).isEqualTo(FUTURE);
    assertThat(call(client(userWithOldFiles), server)).contains(ADMITTED);
    assertThatThrownBy(() -> otherAuthority().renew(master.credentials().cert(), FUTURE))
        .hasMessageContaining("was not issued by");
    assertThatThrownBy(() -> renewed.renewSelf(PAST)).hasMessageContaining("already valid");
  }

  /** Kubernetes replaces a link to a directory, and cert-manager keeps the name of a CA. */
  @Test
  void aNewCaKeyIsTrustedAfterALinkIsReplaced() throws Exception {
    String create =
        "req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=root -keyout ca.key -out ca.crt";
    openssl(create);
    CertificateAuthority old = CertificateAuthority.open(directory);
    Path link =
        Files.createSymbolicLink(directory.resolve("..data"), old.issue(MASTER).ca().getParent());
    Tls master = Tls.load(Credentials.in(link, MASTER.name()));
    ServerAddress server = listen(master);
    openssl(create);
    CertificateAuthority next = CertificateAuthority.open(directory);
    Path bundle = next.issue(MASTER).ca();
    assertThat(old.addTo(bundle)).isEqualTo(2);
    Files.delete(link);
    Files.createSymbolicLink(link, bundle.getParent());
    master.reload();
    for (CertificateAuthority issuer : List.of(old, next)) {
      Credentials user = issuer.issue(ETL);
      next.addTo(user.ca());
      assertThat(call(client(Tls.load(user)), server)).contains(ADMITTED);
    }
  }

  @Test
  void unusableReplacementsAreIgnored() throws Exception {
    Tls master = tls(MASTER);
    Files.copy(
        ca.issue(MASTER).key(), master.credentials().key(), StandardCopyOption.REPLACE_EXISTING);
    master.reload();
    renew(ca, new Identity("master1", Role.USER), master);
    master.reload();
    renew(otherAuthority(), MASTER, master);
    master.reload();
    Files.delete(master.credentials().cert());
    master.reload();
    assertThat(master.version()).isZero();
    assertThat(call(client(tls(ETL)), listen(master))).contains(ADMITTED);
  }

  @Test
  void everyAdvertisedHostMustBeInTheCertificate() {
    Tls server = Tls.load(ca.issue(CS1, List.of("*.example.org", "10.0.0.1", "::1"), PAST, FUTURE));
    assertThat(server.serveAt(List.of("CS1.example.org", "10.0.0.1", "::1"))).isEmpty();
    for (String host : List.of("10.0.0.2", "cs1", "a.b.example.org", "cs_1.example.org")) {
      assertThat(server.serveAt(List.of("10.0.0.1", host)).orElseThrow())
          .contains("cs1.crt is not accepted for the advertised host " + host);
    }
  }

  @Test
  void aChainThatOnlyTheJdkAcceptsIsRefusedAtStartUp() throws Exception {
    openssl("req -x509 -noenc -newkey ed25519 -subj /CN=root -keyout root.key -out root.crt");
    openssl(
        "req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /OU=master/CN=master1"
            + " -addext subjectAltName=IP:127.0.0.1 -CA root.crt -CAkey root.key"
            + " -keyout leaf.key -out leaf.crt");
    Tls master =
        Tls.load(
            new Credentials(
                directory.resolve("leaf.crt"),
                directory.resolve("leaf.key"),
                directory.resolve("root.crt")));
    assertThat(master.problem()).isEmpty();
    assertThat(master.serveAt(List.of("127.0.0.1")))
        .hasValueSatisfying(
            problem -> assertThat(problem).contains("leaf.crt", "BoringSSL", "Ed25519"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"UTF-8", "UTF-16LE", "UTF-16BE"})
  void pemFilesMayBeginWithAByteOrderMark(String charset) throws Exception {
    Credentials files = ca.issue(MASTER, LOOPBACK, PAST, FUTURE, directory);
    for (Path file : List.of(files.cert(), files.key(), files.ca())) {
      String text = "\uFEFF" + Files.readString(file).replace("\n", "\r\n");
      Files.writeString(file, text, Charset.forName(charset));
    }
    assertThat(Tls.load(files).serveAt(LOOPBACK)).isEmpty();
  }

  @Test
  void aRenewalWithoutAnAdvertisedHostIsIgnored() {
    Tls master = tls(MASTER);
    assertThat(master.serveAt(List.of("localhost", "127.0.0.1"))).isEmpty();
    ca.issue(MASTER, List.of("localhost"), PAST, FUTURE, master.credentials().cert().getParent());
    master.reload();
    assertThat(master.version()).isZero();
    assertThat(call(client(tls(ETL)), listen(master))).contains(ADMITTED);
    assertThat(master.reloadProblem().orElseThrow()).contains("127.0.0.1");
    renew(ca, MASTER, master);
    master.reload();
    assertThat(master.version()).isOne();
    assertThat(master.reloadProblem()).isEmpty();
  }

  @Test
  void theExpiryCoversIntermediatesAndTheIssuingAuthorityOnly() throws Exception {
    String newKey = "req -x509 -noenc -newkey ec -pkeyopt ec_paramgen_curve:P-256 ";
    openssl(newKey + "-subj /CN=root -days 30 -keyout root.key -out root.crt");
    openssl(newKey + "-subj /CN=root -days 1 -keyout unrelated.key -out unrelated.crt");
    openssl("req -x509 -key root.key -subj /CN=root -days 90 -out renewed.crt");
    openssl(
        newKey
            + "-subj /CN=sub -days 60 -CA root.crt -CAkey root.key -keyout sub.key -out sub.crt");
    openssl(
        newKey
            + "-subj /OU=master/CN=master1 -days 365 -CA sub.crt -CAkey sub.key -keyout leaf.key -out leaf.crt");
    assertThat(daysLeft("unrelated.crt", "root.crt")).isEqualTo(30);
    assertThat(daysLeft("root.crt", "renewed.crt")).isEqualTo(60);
  }

  private long daysLeft(String... authorities) throws Exception {
    Credentials files =
        new Credentials(
            concatenate("chain.pem", "leaf.crt", "sub.crt"),
            directory.resolve("leaf.key"),
            concatenate("authorities.pem", authorities));
    return Duration.between(Instant.now(), Tls.load(files).expiry()).plusHours(12).toDays();
  }

  private Path concatenate(String target, String... sources) throws Exception {
    StringBuilder text = new StringBuilder();
    for (String source : sources) {
      text.append(Files.readString(directory.resolve(source)));
    }
    return Files.writeString(directory.resolve(target), text);
  }

  @Test
  void theAuthorityCanBeReplacedWhileTheServerRuns() throws Exception {
    Tls master = tls(MASTER);
    ServerAddress server = listen(master);
    Tls oldUser = tls(ETL);
    Tls newUser = Tls.load(otherAuthority().issue(ETL));
    String newCa = Files.readString(newUser.credentials().ca());
    String both = Files.readString(master.credentials().ca()) + newCa;
    for (Tls each : List.of(master, oldUser, newUser)) {
      Files.writeString(each.credentials().ca(), both);
      each.reload();
    }
    assertThat(call(client(oldUser), server)).contains(ADMITTED);
    assertThat(call(client(newUser), server)).contains(ADMITTED);

    renew(otherAuthority(), MASTER, master);
    Files.writeString(master.credentials().ca(), newCa);
    master.reload();
    assertRefused(client(oldUser), server, "does not accept the certificate");
    assertRefused(client(tls(ETL)), server, "was not issued by a CA in");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "genrsa -traditional -out k.pem 2048",
        "ecparam -genkey -name prime256v1 -out k.pem",
        "ecparam -genkey -name secp384r1 -out k.pem",
        "genpkey -algorithm RSA -out k.pem"
      })
  @Tag("slow")
  void filesFromOpensslWork(String generateKey) throws Exception {
    openssl(generateKey);
    openssl(
        "req -new -key k.pem -subj /O=ops/OU=master/CN=master1 -addext subjectAltName=IP:127.0.0.1 -out r.pem");
    openssl("x509 -req -in r.pem -CA ca.crt -CAkey ca.key -copy_extensions copy -text -out c.pem");
    Tls master =
        Tls.load(
            new Credentials(
                directory.resolve("c.pem"),
                directory.resolve("k.pem"),
                directory.resolve("ca.crt")));
    assertThat(master.identity()).isEqualTo(new Identity("master1", Role.MASTER, List.of("ops")));
    assertThat(master.serveAt(List.of("127.0.0.1"))).isEmpty();
    assertThat(call(client(master), listen(master))).contains(ADMITTED);
  }

  @Test
  void issuedFilesPassStrictVerificationAndKeysArePrivate() throws Exception {
    Credentials files = ca.issue(MASTER, LOOPBACK, PAST, FUTURE, directory);
    openssl("verify -x509_strict -purpose sslserver -CAfile ca.crt master1.crt");
    for (Path key : List.of(files.key(), directory.resolve("ca.key"))) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
          .isEqualTo("rw-------");
    }
    assertThatThrownBy(() -> CertificateAuthority.create(directory))
        .hasMessageContaining("already contains a CA");
    assertThatThrownBy(() -> ca.issue(new Identity("ca", Role.USER)))
        .hasMessageContaining("reserved");
  }

  @Test
  void unusableKeyFilesAreNamed() throws Exception {
    Credentials good = ca.issue(ETL, List.of(), PAST, FUTURE, directory);
    openssl("pkey -in etl.key -aes128 -passout pass:test -out locked.key");
    Files.writeString(directory.resolve("cut.key"), Files.readString(good.key()).substring(0, 60));
    Map.of(
            "none.key",
            "no such file",
            "etl.crt",
            "contains no private key",
            "ca.key",
            "does not match",
            "locked.key",
            "is encrypted",
            "cut.key",
            "has no end")
        .forEach((file, reason) ->
            assertThatThrownBy(() ->
                    Tls.load(new Credentials(good.cert(), directory.resolve(file), good.ca())))
                .hasMessageContainingAll(file, reason));
  }

  private void openssl(String arguments) throws Exception {
    Process process =
        new ProcessBuilder(("openssl " + arguments).split(" "))
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .start();
    List<String> output = process.inputReader().lines().toList();
    assertThat(process.waitFor()).as("%s", output).isZero();
  }

  private Tls tls(Identity identity) {
    return Tls.load(ca.issue(identity));
  }

  private Tls expired(Identity identity) {
    return Tls.load(ca.issue(identity, LOOPBACK, PAST, PAST.plusSeconds(1)));
  }

  private CertificateAuthority otherAuthority() {
    return CertificateAuthority.openOrCreate(directory.resolve("other"));
  }

  private Tls foreign(Identity identity) {
    Credentials files = otherAuthority().issue(identity);
    return Tls.load(new Credentials(files.cert(), files.key(), directory.resolve("ca.crt")));
  }

  private static void renew(CertificateAuthority by, Identity identity, Tls old) {
    by.issue(identity, LOOPBACK, PAST, FUTURE, old.credentials().cert().getParent());
  }

  private ServerAddress listen(Tls tls) {
    Servers servers = new Servers("server", 1).secure(tls);
    open.add(servers);
    return servers.listen(
        new ServerAddress("127.0.0.1", 0),
        new MasterServer(stub(MasterApi.class), stub(AdminApi.class), stub(ClusterApi.class)));
  }

  private static <T> T stub(Class<T> api) {
    return api.cast(
        Proxy.newProxyInstance(
            api.getClassLoader(),
            new Class<?>[] {api},
            (_, _, _) ->
                CompletableFuture.failedFuture(
                    new LeaseFsException(ErrorCode.NOT_FOUND, ADMITTED))));
  }

  private Channels client(Tls tls) {
    Channels channels = new Channels("client", 1).secure(tls);
    open.add(channels);
    return channels;
  }

  /** A reset of the connection can overtake the reason, so this retries as a client does. */
  private static void assertRefused(Channels client, ServerAddress server, String reason) {
    String outcome = "";
    for (int attempt = 0; attempt < 50 && !outcome.contains(reason); attempt++) {
      outcome = call(client, server);
      assertThat(outcome).startsWith("cannot reach");
    }
    assertThat(outcome).contains(reason);
  }

  private static String call(Channels client, ServerAddress server) {
    return outcome(new RemoteMaster(client, server, TIMEOUT).stat(new FilePath("/a")));
  }

  private static String outcome(CompletableFuture<?> call) {
    return call.handle((_, failure) -> failure.getMessage()).join();
  }
}
