package io.leasefs.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cluster.ReadmePage.Step;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands of the README and the tutorial, in order, in one bash, in the unpacked tarball.
 * Each must end with 0, and print what the page shows.
 */
@Timeout(400)
class ReadmeIT {
  /** The bars and events that this command prints depend on timing. */
  private static final String TIMELINE = "leasefs lease timeline";

  /** By the beginning of a command: what it prints. A command that has gone fails the test. */
  private static final Map<String, Consumer<String>> EXPECTED = expected();

  private static Map<String, Consumer<String>> expected() {
    Map<String, Consumer<String>> map = new LinkedHashMap<>();
    map.put(
        "bin/leasefs demo failover",
        out -> assertThat(out).contains("PASS").containsPattern("lost +0"));
    map.put("bin/leasefs simulate", out -> assertThat(out).contains("PASS"));
    map.put("leasefs version", out -> assertThat(out).startsWith("leasefs "));
    map.put(
        "head -3 \"$tour/mini.out\"",
        out -> assertThat(out).contains("cluster ready: 1 master", "4 chunkservers"));
    map.put(
        "leasefs checksum --replicas /tour/numbers.txt",
        out -> assertThat(out.lines()).hasSize(4).allMatch(line -> line.contains("588895")));
    map.put("leasefs mount", out -> assertThat(out).startsWith("mounted"));
    map.put("s3 \"$AWS_ENDPOINT_URL", out -> assertThat(out).isEqualTo("hello from the mount\n"));
    map.put("leasefs cat /tour/log | cmp", out -> assertThat(out).contains("nothing is lost"));
    map.put(
        TIMELINE,
        out ->
            assertThat(out)
                .startsWith("chunk 0x")
                .contains("expired")
                .containsPattern("(?s)(lease granted to.*){2}"));
    map.put("leasefs status", out -> assertThat(out).contains("degraded", "3 live"));
    return map;
  }

  @TempDir Path temporary;
  private @Nullable Process bash;

  @AfterEach
  void leaveNothingRunning() {
    if (bash != null) {
      bash.descendants().forEach(ProcessHandle::destroyForcibly);
      bash.destroyForcibly();
    }
  }

  @Test
  void commandsOfTheReadmeWorkInOrderAndSayWhatThePageSays() throws Exception {
    Path home = distribution();
    List<Step> steps = new ArrayList<>(ReadmePage.read(ReadmePage.README).steps());
    steps.addAll(ReadmePage.read(ReadmePage.TUTORIAL).steps());
    StepScript marked = new StepScript(steps);
    Path script = Files.writeString(temporary.resolve("tour.sh"), script(marked), UTF_8);
    Path out = temporary.resolve("out");
    Path err = temporary.resolve("err");
    ProcessBuilder builder =
        new ProcessBuilder("bash", script.toString())
            .directory(home.toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile());
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> name.startsWith("LEASEFS_") || name.startsWith("XDG_"));
    environment.put("HOME", temporary.toString());
    environment.put("no_proxy", "127.0.0.1");
    environment.put("TMPDIR", temporary.toString());
    environment.put("JAVA_HOME", System.getProperty("java.home"));
    bash = builder.start();
    boolean ended = bash.waitFor(380, TimeUnit.SECONDS);
    String all = Files.readString(out, UTF_8);
    String complaints = Files.readString(err, UTF_8);
    assertThat(ended).as("in time%n%s%n%s", all, complaints).isTrue();

    assertThat(bash.exitValue()).as("%s%n%s", all, complaints).isZero();

    Set<String> met = new LinkedHashSet<>();
    for (int i = 0; i < steps.size(); i++) {
      Step step = steps.get(i);
      String answer = marked.output(all, i);
      if (!step.command().startsWith(TIMELINE)) {
        String printed = answer + notes(complaints, i);
        assertThat(ShownOutput.firstMissing(step.shown(), printed))
            .as("%s%nprinted:%n%s", step.where(), printed)
            .isEmpty();
      }
      EXPECTED.forEach((beginning, check) -> {
        if (step.command().startsWith(beginning)) {
          met.add(beginning);
          check.accept(answer);
        }
      });
    }
    assertThat(met).as("commands on the page").containsAll(EXPECTED.keySet());
    assertThat(complaints).doesNotContain("\tat ").doesNotContain("Exception");
    assertThat(complaints).containsOnlyOnce("leasefs: preparing its start-up caches");
    try (Stream<Path> made = Files.walk(home.resolve("lib"))) {
      assertThat(made.map(file -> file.getFileName().toString()))
          .contains("short.aot", "data.aot", "service.aot");
    }
    assertThat(all).as("how the cluster ended").contains("@@mini 143\n");
    assertThat(all.substring(all.indexOf("@@mini"))).as("contexts").doesNotContain("tour");
  }

  /** What one step wrote to standard error, which a terminal shows too. */
  private static String notes(String all, int step) {
    int end = all.indexOf(noteMark(step + 1));
    return all.substring(all.indexOf(noteMark(step)), end < 0 ? all.length() : end);
  }

  private static String noteMark(int step) {
    return "@@step " + step + "@@";
  }

  private static String script(StepScript marked) {
    List<Step> steps = marked.steps();
    StringBuilder script = new StringBuilder("set -o pipefail\nmini=\n");
    script.append(
        "stop() { exec 5>&-; fusermount3 -uz \"$tour/mnt\"; kill $(jobs -p); wait; } 2>/dev/null\n");
    script.append("trap 'code=$?; stop; exit $code' EXIT\n");
    for (int i = 0; i < steps.size(); i++) {
      script.append("echo '" + noteMark(i) + "' >&2\n").append(marked.lines(i));
      if (steps.get(i).command().startsWith("leasefs mini --name")) {
        script.append("mini=$!\n");
      }
    }
    script.append("wait \"$mini\"; echo \"@@mini $?\"\n");
    script.append("bin/leasefs context ls\n");
    return script.toString();
  }

  /**
   * The unpacked tarball, or the directory that {@code leasefs.readme.home} names, which must have
   * the same files. CI names its own distribution, whose start-up caches later checks use.
   */
  private Path distribution() throws Exception {
    Path unpacked = unpackTarball();
    String named = System.getProperty("leasefs.readme.home");
    if (named == null) {
      return unpacked;
    }
    Process diff =
        new ProcessBuilder("diff", "-rq", unpacked.toString(), named)
            .redirectErrorStream(true)
            .start();
    assertThat(diff.getInputStream()).asString(UTF_8).isEmpty();
    assertThat(diff.waitFor()).isZero();
    assertThat(unpacked.resolve("bin/leasefs")).isExecutable();
    return Path.of(named);
  }

  private Path unpackTarball() throws Exception {
    List<Path> tarballs = new ArrayList<>();
    try (Stream<Path> files = Files.list(ReadmePage.MODULE.resolve("target"))) {
      files.filter(file -> file.toString().endsWith(".tar.gz")).forEach(tarballs::add);
    }
    assertThat(tarballs).hasSize(1);
    Path unpacked = Files.createDirectories(temporary.resolve("unpacked"));
    Process tar =
        new ProcessBuilder("tar", "-xzf", tarballs.get(0).toString(), "-C", unpacked.toString())
            .inheritIO()
            .start();
    assertThat(tar.waitFor()).isZero();
    return homeOf(unpacked);
  }

  /** The folder that has bin/leasefs: the tarball may have one at its top. */
  private static Path homeOf(Path unpacked) throws IOException {
    try (Stream<Path> files = Files.walk(unpacked, 3)) {
      Path script = files.filter(file -> file.endsWith("bin/leasefs")).findFirst().orElseThrow();
      return script.resolve("../..").normalize();
    }
  }
}
