package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import io.leasefs.cli.command.Waiting;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.Program;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.config.Credentials;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code client} and the holders in {@code stat} and {@code why}, with TLS and three masters. */
@Tag("slow")
@Timeout(300)
class ClientCommandsTest {
  @TempDir static Path directory;
  private static MiniCluster cluster;
  private static Credentials admin;
  private static Credentials alice;
  private static Credentials bob;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
                .withMasters(3)
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    admin = cluster.clientConfig().credentials().orElseThrow();
    alice = cluster.authority().issue(new Identity("alice", Role.USER));
    bob = cluster.authority().issue(new Identity("bob", Role.USER));
    run(admin, "chmod", "777", "/").mustBe(0);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  private static CommandLineRun run(Credentials user, String... arguments) {
    String masters =
        cluster.masterAddresses().stream().map(Object::toString).collect(Collectors.joining(","));
    return new Shell(Map.of("HOME", directory.toString(), "LEASEFS_MASTER", masters))
        .run(Stream.concat(user.flags().stream(), Stream.of(arguments)).toArray(String[]::new));
  }

  private static String out(Credentials user, String... arguments) {
    return run(user, arguments).mustBe(0).out();
  }

  private static LeaseFs alices(String program) {
    return LeaseFs.connect(
        cluster.clientConfig().withCredentials(alice).withProgram(new Program(program, "nightly")));
  }

  private static String id(LeaseFs client) {
    return ClientKey.of(client.client()).toString();
  }

  private static void awaitListed(String program) {
    new Waiting(program + " in the list", 120_000_000_000L)
        .until(() -> out(admin, "client", "ls").contains(program));
  }

  @Test
  void onlyItsUserAndAdministratorsSeeAClient() {
    try (LeaseFs job = alices("etl");
        FileWriter _ = job.createWithChunk("/report", CreateOptions.DEFAULT)) {
      awaitListed("etl nightly");
      for (Credentials allowed : List.of(admin, alice)) {
        JsonObject json =
            run(allowed, "client", "get", id(job).substring(0, 8), "-o", "jsonl")
                .mustBe(0)
                .json()
                .getFirst()
                .getAsJsonObject();
        assertThat(json.get("identity").getAsString()).isEqualTo("alice");
        assertThat(json.get("address").getAsString()).isEqualTo("127.0.0.1");
        assertThat(json.getAsJsonObject("reported").get("pid").getAsLong())
            .isEqualTo(ProcessHandle.current().pid());
        assertThat(json.get("holdings").toString())
            .isEqualTo("[{\"kind\":\"writer\",\"name\":\"/report\"}]");
        assertThat(out(allowed, "stat", "/report"))
            .contains("open for writing: client " + id(job) + " of alice at 127.0.0.1");
      }
      assertThat(out(admin, "why", "/report")).contains(id(job), "(says: etl nightly");

      assertThat(out(bob, "client", "ls", "--all", "--json")).doesNotContain(id(job), "alice");
      run(bob, "client", "get", id(job)).mustFail(3, "no client");
      assertThat(out(bob, "stat", "/report"))
          .contains("open for writing: another user's client")
          .doesNotContain(id(job));
    }
  }

  @Test
  void aFileThatMovedOutOfSightIsNamedByItsId() {
    try (LeaseFs owner = cluster.connect();
        LeaseFs job = alices("mover");
        FileWriter _ = job.createWithChunk("/draft", CreateOptions.DEFAULT)) {
      owner.mkdir("/secret", false, 0700);
      owner.rename("/draft", "/secret/plan", false);
      assertThat(out(admin, "client", "get", id(job))).contains("/secret/plan");
      assertThat(out(alice, "client", "get", id(job)))
          .contains("writer")
          .doesNotContain("secret", "plan");
      assertThat(run(alice, "stat", "--holders", "/secret/plan").err())
          .contains("permission denied");
    }
  }

  @Test
  void aReaderIsListedByEachLeaderUntilItCloses() {
    String id;
    try (LeaseFs reader = alices("reader")) {
      id = id(reader);
      reader.stat("/");
      awaitListed("reader nightly");
      cluster.leader().kill();
      awaitListed("reader nightly");
      cluster.restartAll();
    }
    new Waiting("the reader to leave", 120_000_000_000L)
        .until(() -> !out(admin, "client", "ls").contains(id));
  }

  @Test
  void aClientsTextStaysText() {
    try (LeaseFs job = alices("odd\n\033[2J" + "x".repeat(100_000));
        FileWriter _ = job.createWithChunk("/odd", CreateOptions.DEFAULT)) {
      awaitListed("odd");
      for (String command :
          List.of("client ls", "client get " + id(job), "stat /odd", "why /odd")) {
        assertThat(out(admin, command.split(" ")))
            .contains("odd\\n\\u001b[2Jxx")
            .doesNotContain("\033", "x".repeat(64));
      }
    }
  }

  @Test
  void badIdsAreExplained() {
    run(admin, "client", "get", "mount").mustFail(2, "hexadecimal");
    run(admin, "client", "get", "").mustFail(2, "empty");
    run(admin, "client", "get", "000000000000").mustFail(3, "no client's id begins with");
  }
}
