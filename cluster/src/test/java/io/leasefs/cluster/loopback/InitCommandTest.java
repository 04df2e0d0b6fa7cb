package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.context.ContextFile;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Role;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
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
  void aLaterRunAddsChunkServersAndChangesNoFile() throws IOException {
    init("a", "b").mustBe(0);
    Files.writeString(file("hosts/a/chunkserver.conf"), "rack: r2\n", StandardOpenOption.APPEND);
    Map<Path, String> before = contents("");
    before.remove(file("inventory"));

    init("c", "b", "a").mustBe(0);

    assertThat(contents("")).containsAllEntriesOf(before);
    assertThat(file("hosts/c/chunkserver.conf"))
        .content()
        .contains("name: cs3\n", "master: a:9800\n");
    assertThat(file("hosts/c/master.conf")).doesNotExist();
    assertThat(file("hosts/c/tls/ca.crt")).hasSameTextualContentAs(file("hosts/a/tls/ca.crt"));
  }

  @Test
  void oneHostKeepsOneReplicaAndSaysSo() {
    assertThat(init("fd00::1").mustBe(0).err()).contains("one replica");
    assertThat(file("hosts/fd00::1/master.conf"))
        .content()
        .contains("replication: 1\n", "advertise: '[fd00::1]:9800'\n");
    assertThat(init("fd00::2").mustBe(0).err()).contains("remove 'replication'");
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
  void aNewClusterNeedsAHost() {
    init().mustFail(2, "no host is given");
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
