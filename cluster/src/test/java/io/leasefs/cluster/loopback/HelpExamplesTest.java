package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import java.io.ByteArrayOutputStream;
import java.io.FileInputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the examples of every help page with bash, in an empty directory and on an empty cluster. To
 * save a JVM start per line, {@code leasefs} is a shell function that calls back into this test.
 */
@Tag("slow")
@Tag("nightly")
@Timeout(120)
class HelpExamplesTest {
  /**
   * These start or signal whole processes, need a disk, a client or a second cluster, or cannot be
   * undone. They are parsed here and run by their own tests.
   */
  private static final Pattern PARSED_ONLY =
      Pattern.compile(
          "(mini|master|chunkserver|mount|s3|csi|demo|torture|bench|simulate)( .*)?|fault (kill|freeze) .*--yes"
              + "|snapshot lock .*|masters (add|rm) .*|disk (add|drain|undrain|rm|purge) .*"
              + "|mirror .*dr:.*|client (get|evict) .*");

  private static final String PRELUDE =
      """
      set -e -o pipefail
      exec 9>&1 >/dev/null
      leasefs() (
        pid=$BASHPID
        printf '%s\\n' "$@" >"../$pid.args"
        mkfifo "../$pid.exit"
        code=$(echo "$pid" >&9; cat "../$pid.exit")
        exit "$code"
      )
      """;

  private static InProcessCluster cluster;

  @TempDir Path home;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(4);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** The one page that leaves a server drained comes last. */
  static Stream<String> pages() {
    return Stream.concat(Stream.of(""), CommandTreeTest.commands())
        .sorted(Comparator.comparing("node rm"::equals));
  }

  @AfterEach
  void emptyTheCluster() {
    try (LeaseFs client = cluster.client()) {
      var snapshots = client.snapshots();
      snapshots.schedules("/").forEach(one -> snapshots.clearSchedule(one.directory().text()));
      snapshots.listBelow("/").forEach(one -> snapshots.delete(one.directory().text(), one.name()));
      client.versions().buckets().forEach(bucket -> deleteVersions(client, bucket));
      client.list("/").forEachRemaining(entry -> client.delete(entry.path().text(), true, true));
    }
  }

  private static void deleteVersions(LeaseFs client, String bucket) {
    for (var file : client.entries(bucket)) {
      if (file.objectLock().legalHold()) {
        client.versions().setLegalHold(file.path().text(), Optional.empty(), false);
      }
    }
    cluster
        .shell()
        .run("versioning", "rm", "--all", "-r", "--bypass-governance", "--yes", bucket)
        .mustBe(0);
  }

  private static String examplesOf(String page) {
    if (page.isEmpty()) {
      return CommandTreeTest.tree()
          .getUsageMessage()
          .split("Examples:\n", 2)[1]
          .split("\n\n", 2)[0];
    }
    String footer = String.join("\n", CommandTreeTest.spec(page).usageMessage().footer());
    return footer.split("Examples:\n", 2)[1];
  }

  @ParameterizedTest
  @MethodSource("pages")
  void examplesSucceed(String page) throws Exception {
    String examples = examplesOf(page);
    // A failure to the left of && would not end the script.
    String script =
        examples.replace("# until Ctrl-C", "--deadline 200ms || test $? = 6").replace(" && ", "; ");
    Path directory = Files.createDirectory(home.resolve("work"));
    Shell shell =
        new Shell(
                Map.of(
                    "HOME", home.toString(), "LEASEFS_MASTER", cluster.masterAddress().toString()))
            .in(directory);
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    Process bash =
        new ProcessBuilder("bash", "-c", PRELUDE + script)
            .directory(directory.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<Integer>> calls =
          bash.inputReader()
              .lines()
              .map(pid -> threads.submit(() -> serve(shell, pid, errors)))
              .toList();
      for (Future<Integer> call : calls) {
        call.get();
      }
      assertThat(bash.waitFor()).as("%s%n%s", examples, errors.toString(UTF_8)).isZero();
      assertThat(calls).hasSizeGreaterThanOrEqualTo(2);
    } finally {
      bash.destroyForcibly();
    }
  }

  /** Runs one call of the shell function on that subshell's standard input and output. */
  private int serve(Shell shell, String pid, OutputStream errors) throws IOException {
    int exit = 1;
    try (InputStream in = new FileInputStream("/proc/" + pid + "/fd/0");
        OutputStream out = new FileOutputStream("/proc/" + pid + "/fd/1", true)) {
      String[] words = Files.readAllLines(home.resolve(pid + ".args")).toArray(String[]::new);
      if (PARSED_ONLY.matcher(String.join(" ", words)).matches()) {
        // Servers read their own settings.
        CommandTreeTest.tree()
            .setUnmatchedOptionsArePositionalParams(words[0].matches("master|chunkserver"))
            .parseArgs(words);
        exit = 0;
      } else {
        exit = shell.cli(in, out, errors).run(words);
      }
      return exit;
    } finally {
      Files.writeString(home.resolve(pid + ".exit"), exit + "\n");
    }
  }
}
