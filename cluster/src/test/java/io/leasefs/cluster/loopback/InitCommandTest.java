package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.context.ContextFile;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.rpc.tls.Pem;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.openssl.jcajce.JcaPEMWriter;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class InitCommandTest {
  @TempDir Path home;

  @Test
  void theFirstThreeHostsGetMastersThatTheContextNames() throws IOException {
    init("a", "B.example.org", "10.0.0.3", "d").mustBe(0);

    assertThat(file("hosts/b.example.org/master.conf"))
        .content()
        .contains(
            "id: 2\n", "peers: 1=a:9803,2=b.example.org:9803,3=10.0.0.3:9803\n", "backup.dir:")
        .doesNotContain("replication");
    assertThat(file("hosts/a/s3.conf")).content().contains("private-buckets: true");
    assertThat(file("hosts/a/s3.keys")).hasSameTextualContentAs(file("hosts/10.0.0.3/s3.keys"));
    assertThat(contents("hosts/d").keySet())
        .map(path -> path.getFileName().toString())
        .containsExactlyInAnyOrder("chunkserver.conf", "ca.crt", "cs4.crt", "cs4.key");
    ContextFile contexts = contexts();
    ContextFile.Context context = contexts.contexts().get(contexts.inUse().orElseThrow());
    assertThat(context.masters()).containsExactly("a:9800", "b.example.org:9800", "10.0.0.3:9800");
    assertThat(Tls.load(context.credentials().orElseThrow()).identity().role())
        .isEqualTo(Role.ADMIN);
    for (String secret : List.of("", "s3.env", "s3.keys", "ca/ca.key")) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(file(secret))))
          .endsWith("------");
    }
  }

  @Test
  void aLaterRunAddsChunkServersAndChangesOnlyTheListsOfHosts() throws IOException {
    init("a", "b").mustBe(0);
    Files.writeString(file("hosts/a/chunkserver.conf"), "rack: r2\n", StandardOpenOption.APPEND);
    Map<Path, String> before = contents("");
    before.remove(file("inventory"));
    before.remove(file("hosts/a/master.init.env"));

    init("c", "b", "a").mustBe(0);

    assertThat(contents("")).containsAllEntriesOf(before);
    assertThat(file("hosts/c/chunkserver.conf"))
        .content()
        .contains("name: cs3\n", "master: a:9800\n");
    assertThat(file("hosts/c/master.conf")).doesNotExist();
    assertThat(file("hosts/c/tls/ca.crt")).hasSameTextualContentAs(file("hosts/a/tls/ca.crt"));
  }

  @Test
  void onlyASingleHostHasOneReplica() {
    assertThat(init("fd00::1").mustBe(0).err()).contains("one replica");
    assertThat(file("hosts/fd00::1/master.conf"))
        .content()
        .contains("replication: 1\n", "advertise: '[fd00::1]:9800'\n");
    init("fd00::2", "fd00::3", "--with-master").mustBe(0);
    for (String host : List.of("fd00::1", "fd00::2", "fd00::3")) {
      assertThat(file("hosts/" + host + "/master.conf"))
          .content()
          .contains("replication.grow: true\n")
          .doesNotContain("replication:");
    }
  }

  @Test
  void aCertificateIsIssuedAgainOnlyIfItsKeyIsGoneToo() throws IOException {
    init("a").mustBe(0);
    Credentials server = Credentials.in(file("hosts/a/tls"), "cs1");
    Files.delete(server.cert());
    init().mustFail(2, "only one of");
    Files.delete(server.key());
    init().mustBe(0);
    assertThat(Tls.load(server).serveAt(List.of("a"))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ca", "inventory", "s3.keys"})
  void whatTheClusterDependsOnIsNotCreatedTwice(String name) throws IOException {
    init("a").mustBe(0);
    Files.move(file(name), home.resolve("elsewhere"));
    init("b").mustFail(2, file(name).toString());
    assertThat(file(name)).doesNotExist();
  }

  @Test
  void aRunInAnotherDirectoryDoesNotTakeOverTheContext() {
    init("a").mustBe(0);
    init("b", "--dir", "other/leasefs-cluster").mustFail(4, "exists already");
    assertThat(home.resolve("other")).doesNotExist();
    init("b", "--dir", "other/leasefs-cluster", "--name", "other").mustBe(0);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"A", "", "..", "b/c", "b:9800", "b_c", "b,c", "*.b", "0.0.0.0", "10.0.0.256"})
  void aBadHostIsRefusedBeforeAnythingIsWritten(String host) {
    init("a", host).mustFail(2, "host");
    assertThat(home).isEmptyDirectory();
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost", "127.0.0.1", "::1"})
  void aLoopbackHostCannotJoinOtherMachines(String host) {
    init(host, "b").mustFail(2, "cannot reach " + host);
    assertThat(home).isEmptyDirectory();
    init(host, "127.0.0.2").mustBe(0);
  }

  @Test
  void twoHostsGetAWarning() {
    assertThat(init("a", "b").mustBe(0).err()).contains("while either is down");
  }

  @Test
  void theAdviceOnAMistypedMasterCorrectsIt() throws IOException {
    assertThat(init("a", "b", "cc").mustBe(0).err()).doesNotContain("to correct");
    assertThat(init("a", "b", "c").mustBe(0).err())
        .contains("remove leasefs-cluster and its context");

    Files.move(file(""), home.resolve("elsewhere"));
    leasefs("context", "rm", "leasefs-cluster").mustBe(0);
    init("a", "b", "c").mustBe(0);

    assertThat(home.resolve(".config/leasefs/config.yaml"))
        .content()
        .contains("c:9800")
        .doesNotContain("cc:9800");
  }

  @Test
  void aMovedDirectoryIsNotCreatedAgainAndKeepsItsContext() throws IOException {
    init("a", "b", "c").mustBe(0);
    Path safe = Files.move(file(""), home.resolve("safe"));

    init("d").mustFail(4, "exists already");
    assertThat(file("")).doesNotExist();
    init("d", "--dir", "safe").mustBe(0);

    assertThat(contexts().contexts()).containsOnlyKeys("leasefs-cluster");
    ContextFile.Context context = contexts().contexts().get("leasefs-cluster");
    assertThat(context.masters()).containsExactly("a:9800", "b:9800", "c:9800");
    assertThat(context.credentials()).contains(Credentials.in(safe.resolve("admin"), "admin"));
    assertThat(safe.resolve("s3.env")).content().contains("'" + safe.resolve("admin/ca.crt") + "'");
  }

  @Test
  void anotherClusterDoesNotTakeTheContextOfAMovedOne() throws IOException {
    init("a").mustBe(0);
    init("b", "--dir", "other").mustBe(0);
    Files.move(file(""), home.resolve("safe"));

    init("--dir", "other", "--name", "leasefs-cluster").mustFail(4, "exists already");
  }

  @Test
  void aLaterRunFindsAContextWithAnotherName() {
    init("a", "--name", "prod").mustBe(0);
    init("b").mustBe(0);
    assertThat(contexts().contexts()).containsOnlyKeys("prod");
  }

  @Test
  void aFileInPlaceOfTheDirectoryIsRefusedWithoutNamingAnUnknownOption() throws IOException {
    Files.createFile(file(""));
    CommandLineRun run = init("a");
    run.mustFail(4, "exists already");
    assertThat(run.err()).doesNotContain(" -f");
  }

  @Test
  void theMastersDirectPortIsFixedByAVariableThatOldReleasesIgnore() {
    init("a").mustBe(0);
    assertThat(file("hosts/a/master.init.env")).content().contains("\nLEASEFS_DIRECT_PORT=9804\n");
    assertThat(file("hosts/a/master.conf")).content().doesNotContain("direct.port");
  }

  @Test
  void mastersAskTheFirstChunkServersBeforeTheyBeginACluster() throws IOException {
    init("a", "b", "c").mustBe(0);
    Path variables = file("hosts/b/master.init.env");
    assertThat(variables).content().endsWith("\nLEASEFS_NEW_CLUSTER_ASK=a:9811,b:9811,c:9811\n");
    // Release 0.5 would refuse the setting, and did not write the file.
    assertThat(file("hosts/b/master.conf")).content().doesNotContain("new-cluster");
    Files.delete(variables);

    init("d", "e", "f", "g", "h").mustBe(0);
    init("--remove", "-f", "a").mustBe(0);

    assertThat(variables).content().endsWith("=b:9811,c:9811,d:9811,e:9811,f:9811,g:9811\n");
  }

  @Test
  void aNewClusterNeedsAHost() {
    init().mustFail(2, "no host is given");
  }

  @Test
  void disksApplyToTheNamedHostsAndAreNeverDropped() {
    init("a", "b", "--disk", "/d1/x,/d2/x", "--master-data", "/m/x", "--backup-dir", "/b/x")
        .mustBe(0);
    init("a", "--disk", "/d1/x/,/d3/x").mustBe(0);

    assertThat(file("hosts/a/master.conf"))
        .content()
        .contains("data: /m/x\n", "backup.dir: /b/x\n");
    assertThat(file("hosts/a/chunkserver.conf"))
        .content()
        .contains("\ndata: /d1/x\nextra-data: /d2/x,/d3/x\n");
    assertThat(file("hosts/b/chunkserver.conf")).content().contains("extra-data: /d2/x\n");
    init("a", "--master-data", "/other").mustFail(2, "exists already");
    init("a", "--disk", "/m/x/chunks").mustFail(2, "/m/x is used twice");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "a --disk d",
        "a --disk /",
        "a --disk /d,/d",
        "a --disk /var/lib",
        "a --master-data /a#b",
        "--disk /d",
        "a -f",
        "a --group g",
        "a --renew",
        "--renew-ca",
        "a --remove --with-master",
        "--user etl"
      })
  void badOptionsAreRefusedBeforeAnythingIsWritten(String arguments) {
    init(arguments.split(" ")).mustBe(2);
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void everyFileFollowsAReplacedMasterAndKeepsItsEdits() throws IOException {
    init("a", "b", "c").mustBe(0);
    init("--user", "etl").mustBe(0);
    // The inventory of release 0.5.
    Files.writeString(file("inventory"), "1 a master\n2 b master\n3 c master\n");
    Files.writeString(
        file("hosts/b/chunkserver.conf"),
        "master: # all\n  - a:9800\n  # fast\n  - b-fast:9800\nscrub:\n  rate: 0\n");

    assertThat(init("d", "--with-master").mustBe(0).err()).contains("masters add 4=d:9803");
    init("--remove", "-f", "a").mustBe(0);

    assertThat(file("hosts/b/chunkserver.conf"))
        .hasContent("master: b-fast:9800,d:9800 # all\n  # fast\nscrub:\n  rate: 0\n");
    for (String host : List.of("b", "c", "d")) {
      assertThat(file("hosts/" + host + "/master.conf"))
          .content()
          .contains("peers: 2=b:9803,3=c:9803,4=d:9803\n");
      assertThat(file("hosts/" + host + "/s3.conf"))
          .content()
          .contains("master: b:9800,c:9800,d:9800\n");
    }
    assertThat(file("s3.env")).content().contains("'https://b:9000'");
    assertThat(file("hosts/a")).doesNotExist();
    assertThat(file("removed/1-a/master.conf")).exists();
    leasefs("context", "import", "etl", file("users/etl.context").toString()).mustBe(0);
    assertThat(contexts().contexts().values())
        .hasSize(2)
        .map(ContextFile.Context::masters)
        .containsOnly(List.of("b:9800", "c:9800", "d:9800"));
  }

  @Test
  void aNewMasterAndGatewayGetTheSettingsOfTheOthers() throws IOException {
    init("a", "--backup-dir", "/only/a").mustBe(0);
    Files.writeString(
        file("hosts/a/master.conf"),
        "trash:\n  expiry: 30d\nrestore.master: 1\n",
        StandardOpenOption.APPEND);
    Files.writeString(file("hosts/a/s3.conf"), "private-buckets: false\n");

    init("b", "--with-master").mustBe(0);

    assertThat(file("hosts/b/master.conf"))
        .content()
        .contains("id: 2\n", "advertise: b:9800\n", "trash.expiry: 30d\n")
        .doesNotContain("/only/a", "restore", "master1");
    assertThat(file("hosts/b/s3.conf"))
        .content()
        .contains("private-buckets: false")
        .doesNotContain("true");
  }

  @Test
  void theNumberOfARemovedHostIsNotUsedAgain() {
    init("a", "b").mustBe(0);
    init("--remove", "-f", "a").mustFail(2, "no master would remain");
    init("--remove", "-f", "b").mustBe(0);
    init("--remove", "-f", "b").mustFail(3, "no host named");
    assertThat(init("b").mustBe(0).out()).contains("cs3");
  }

  @Test
  void renewalExtendsEveryCertificateAndKeepsWhatTheOperatorChose() throws Exception {
    init("a").mustBe(0);
    letTheCaExpireTomorrow();
    String ca = " --dir leasefs-cluster/ca --days 2";
    for (String command :
        List.of(
            "certs issue cs1 -f --role chunkserver --host a,alias --out leasefs-cluster/hosts/a/tls"
                + ca,
            "init --user etl --group data",
            "context import etl leasefs-cluster/users/etl.context",
            "certs init --dir other",
            "certs issue s3 -f --dir other --out leasefs-cluster/hosts/a/tls")) {
      leasefs(command.split(" ")).mustBe(0);
    }
    String foreign = Files.readString(file("hosts/a/tls/s3.crt"));
    Credentials user = contexts().contexts().get("etl").credentials().orElseThrow();
    Credentials server = Credentials.in(file("hosts/a/tls"), "cs1");
    Instant later = Instant.now().plus(Duration.ofDays(360));
    assertThat(init().mustBe(0).err())
        .contains("etl.crt is valid only")
        .doesNotContain("admin.crt");
    assertThat(init("--renew").mustBe(0).err()).contains("--renew-ca");
    assertThat(Tls.load(user).expiry()).isBefore(later);

    assertThat(init("--renew-ca").mustBe(0).err()).contains("s3.crt is from another CA");
    leasefs("context", "import", "-f", "etl", "leasefs-cluster/users/etl.context").mustBe(0);

    for (Credentials files : List.of(user, server, Credentials.in(file("admin"), "admin"))) {
      assertThat(Tls.load(files).expiry()).isAfter(later);
    }
    assertThat(Tls.load(user).identity().groups()).containsExactly("data");
    assertThat(Tls.load(server).serveAt(List.of("a", "alias"))).isEmpty();
    assertThat(file("hosts/a/tls/s3.crt")).hasContent(foreign);
  }

  @Test
  void aUserKeepsTheKeyUnlessTheGroupsChange() throws IOException {
    init("a").mustBe(0);
    init("--user", "cs7").mustFail(2, "reserved");
    init("--user", "etl", "--group", "b,a").mustBe(0);
    Map<Path, String> before = contents("users");
    init("--user", "etl").mustBe(0);
    init("--user", "etl", "--group", "a,b").mustBe(0);
    assertThat(contents("users")).isEqualTo(before);

    init("--user", "etl", "--group", "c").mustBe(0);
    assertThat(Tls.load(Credentials.in(file("users"), "etl")).identity().groups())
        .containsExactly("c");
  }

  @Test
  void anUnusableFileDoesNotReplaceAnImportedContext() throws IOException {
    init("a").mustBe(0);
    String exported = leasefs("context", "export").mustBe(0).out();
    Files.writeString(home.resolve("exported"), exported);
    leasefs("context", "import", "../copy", "exported").mustBe(0);
    leasefs("context", "import", "../copy", "exported").mustFail(4, "exists already");

    for (String bad :
        List.of(
            "",
            "[]",
            "{}",
            "{\"masters\": [null]}",
            exported.substring(0, 900),
            exported.replace("PRIVATE KEY", "X"))) {
      Files.writeString(home.resolve("bad"), bad);
      leasefs("context", "import", "-f", "../copy", "bad").mustFail(2, "bad: ");
    }

    assertThat(leasefs("--context", "../copy", "context", "export").mustBe(0).out())
        .isEqualTo(exported);
    Path key = contexts().contexts().get("../copy").credentials().orElseThrow().key();
    assertThat(key).startsWith(home.resolve(".config/leasefs"));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(key)))
        .isEqualTo("rw-------");
  }

  private void letTheCaExpireTomorrow() throws Exception {
    X509Certificate old = Pem.read(file("ca/ca.crt")).certificates().getFirst();
    var draft =
        new JcaX509v3CertificateBuilder(
                old,
                old.getSerialNumber(),
                old.getNotBefore(),
                Date.from(Instant.now().plus(Duration.ofDays(1))),
                old.getSubjectX500Principal(),
                old.getPublicKey())
            .copyAndAddExtension(Extension.basicConstraints, true, old);
    var signer =
        new JcaContentSignerBuilder(old.getSigAlgName())
            .build(Pem.read(file("ca/ca.key")).privateKey(old));
    try (var out = new JcaPEMWriter(Files.newBufferedWriter(file("ca/ca.crt")))) {
      out.writeObject(draft.build(signer));
    }
  }

  private CommandLineRun init(String... arguments) {
    return leasefs(Stream.concat(Stream.of("init"), Stream.of(arguments)).toArray(String[]::new));
  }

  private CommandLineRun leasefs(String... arguments) {
    return new Shell(Map.of("HOME", home.toString())).in(home).run(arguments);
  }

  private ContextFile contexts() {
    return ContextFile.read(home.resolve(".config/leasefs/config.yaml"));
  }

  private Path file(String name) {
    return home.resolve("leasefs-cluster").resolve(name);
  }

  private Map<Path, String> contents(String directory) throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(file(directory))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        contents.put(file, Files.readString(file));
      }
    }
    return contents;
  }
}
