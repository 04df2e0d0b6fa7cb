package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.context.ContextFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Reads and edits config.yaml as people write it. No cluster is contacted. */
class ContextFileTest {
  @TempDir Path home;

  private Path file() {
    return home.resolve("config.yaml");
  }

  private CommandLineRun run(String line) {
    return new Shell(Map.of("HOME", home.toString(), "LEASEFS_CONFIG", "~/config.yaml"))
        .run(line.split(" ", -1));
  }

  private void assertRefused(String latin1, String message) throws IOException {
    Files.writeString(file(), latin1, StandardCharsets.ISO_8859_1);
    run("config view").mustFail(2, file() + message);
  }

  @Test
  void errorsNameTheLineAndTheCause() throws IOException {
    assertRefused("# mine\nCurrent: a\n", ":2: unknown key 'Current'");
    assertRefused("contexts:\n\ta: b\n", ":2: invalid YAML: found character '\\t(TAB)'");
    assertRefused("\n\n# café\n", ":3: the text is not UTF-8");
    assertRefused("contexts:\n  a:\n    masters:\n    - [::1]:21000\n", ":4: invalid YAML");
    assertRefused("contexts:\n  a:\n    master: h:1\n", ":3: unknown key 'master'");
    assertRefused("current: a\ncurrent: b\n", ":2: duplicate key");
    assertRefused("timeout = 10s\n", ":1: expected 'key: value'");
    assertRefused("\ntimeout: soon\n", ":2: not a duration");
  }

  @Test
  void foreignFileIsOnlyAWarningWhenTheMasterIsGiven() throws Exception {
    Files.writeString(file(), "listen: 127.0.0.1:9800\n");
    try (InProcessCluster cluster = InProcessCluster.start(0)) {
      assertThat(run("ls / -m " + cluster.masterAddress()).mustBe(0).err())
          .containsOnlyOnce(file() + ":1: unknown key 'listen'");
    }
  }

  @Test
  void commandsThatRunAtTheSameTimeLoseNoContext() throws Exception {
    List<String> names = IntStream.range(0, 16).mapToObj(i -> "site" + i).toList();
    try (ExecutorService threads = Executors.newFixedThreadPool(names.size())) {
      for (Future<CommandLineRun> added :
          names.stream()
              .map(name -> threads.submit(() -> run("context add " + name + " 127.0.0.1:1")))
              .toList()) {
        added.get().mustBe(0);
      }
    }
    assertThat(ContextFile.read(file()).contexts()).containsOnlyKeys(names);
  }

  @Test
  void aFileInUtf16IsUnderstood() throws IOException {
    Files.writeString(file(), "\uFEFFtimeout: 10 s\r\n", UTF_16LE);
    assertThat(run("config view --sources").mustBe(0).out()).contains("10 s", file() + ":1");
  }

  @Test
  void settingsAreReadAndOptionsOverrideThem() throws IOException {
    Files.writeString(file(), "\uFEFFtimeout: 10 s # short\r\n");
    assertThat(run("config view --sources").mustBe(0).out()).contains("10 s", file() + ":1");
    assertThat(run("config view --timeout 7s").mustBe(0).out())
        .contains("7s")
        .doesNotContain("10 s");
  }

  @Test
  void editsKeepCommentsNamesModeAndLink() throws IOException {
    String text =
        """
        # clusters 😀
        current: 1.10  # usual
        contexts:
            # the old one
            1.10:
                masters:
                - a:1  # first
        # patience
        timeout: 10s
        """;
    Path real = Files.writeString(home.resolve("dotfile"), text);
    Files.setPosixFilePermissions(real, PosixFilePermissions.fromString("rw-------"));
    Files.createSymbolicLink(file(), real);

    run("context add new [::1]:2,b:3").mustBe(0);
    run("context use new").mustBe(0);
    assertThat(run("config view").out()).contains("[::1]:2,b:3");
    run("context rm new").mustBe(0);

    assertThat(file()).isSymbolicLink();
    assertThat(Files.readString(real)).isEqualTo(text.replace("current: 1.10", "current: '1.10'"));
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(real)))
        .isEqualTo("rw-------");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "contexts: {}",
        "contexts:\r\ncurrent:\r\n",
        "{contexts: {a: {masters: ['a:1']}}, timeout: 3s}",
        "contexts:\n  a: &x\n    masters: a:1\n  b: *x",
        "---\ntimeout: 3s\n..."
      })
  void anyLayoutCanBeEdited(String text) throws IOException {
    Files.writeString(file(), "# note\n" + text);
    List<String> before = run("context ls -o name").mustBe(0).outLines();
    run("context add null h:1 --use").mustBe(0);
    run("context add null h:2").mustFail(4, "exists already");
    run("context add -f null h:3").mustBe(0);
    assertThat(run("config view").out()).contains("h:3");
    run("context rm null").mustBe(0);
    assertThat(run("context ls -o name").outLines()).isEqualTo(before);
    assertThat(Files.readString(file())).startsWith("# note");
  }
}
