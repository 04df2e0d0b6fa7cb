package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** How {@code leasefs mini} ends: a real process with real servers. */
@Timeout(120)
@Tag("slow")
@Tag("nightly")
class MiniEndTest {
  @TempDir Path local;
  private final List<ProcessHandle> started = new ArrayList<>();

  @AfterEach
  void killLeftovers() {
    started.forEach(ProcessHandle::destroyForcibly);
  }

  @Test
  void interruptedMiniSaysNothingAndLeavesNothing() throws Exception {
    Process mini = startMini();
    assertThat(Files.readString(config())).contains("mini");
    assertThat(temporaryFolders()).isNotEmpty();

    Process kill = new ProcessBuilder("kill", "-INT", Long.toString(mini.pid())).start();
    assertThat(kill.waitFor()).isZero();

    assertThat(mini.waitFor(60, TimeUnit.SECONDS)).isTrue();
    assertThat(mini.exitValue()).isEqualTo(130);
    assertThat(Files.readString(local.resolve("stderr"))).isEmpty();
    assertThat(temporaryFolders()).isEmpty();
    assertThat(Files.readString(config())).doesNotContain("mini");
    assertThat(started).noneMatch(ProcessHandle::isAlive);
  }

  @Test
  void serversEndWithAMiniThatIsKilled() throws Exception {
    Process mini = startMini();

    mini.destroyForcibly();

    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(60);
    while (started.stream().anyMatch(ProcessHandle::isAlive)) {
      assertThat(System.nanoTime()).as("servers end by themselves").isLessThan(deadline);
      LockSupport.parkNanos(50_000_000);
    }
  }

  @Test
  void serverThatWasKilledIsBroughtBackAndSoIsTheMaster() throws Exception {
    Process mini = startMini();
    for (String server : List.of("cs1", "master")) {
      Path folder = temporaryFolders().get(0).resolve(server);
      long pid = pid(folder);
      ProcessHandle victim = ProcessHandle.of(pid).orElseThrow();
      assertThat(victim.destroyForcibly()).isTrue();
      var _ = victim.onExit().get(30, TimeUnit.SECONDS);

      Process restart = restart(server);

      assertThat(restart.inputReader().readLine())
          .as(() -> restart.errorReader().lines().toList().toString())
          .isEqualTo(server + " was restarted");
      assertThat(restart.waitFor()).isZero();
      assertThat(pid(folder)).isNotEqualTo(pid);
    }
    mini.descendants().forEach(started::add);
    assertThat(mini.isAlive()).isTrue();

    Process unknown = restart("cs7");
    assertThat(unknown.waitFor()).isNotZero();
    assertThat(unknown.errorReader().readLine())
        .isEqualTo("leasefs: mini restart: cs7 is not a server of this mini-cluster");

    mini.destroyForcibly();
    assertThat(mini.waitFor(60, TimeUnit.SECONDS)).isTrue();
    Process late = restart("cs1");
    assertThat(late.waitFor()).isNotZero();
    assertThat(late.errorReader().readLine()).contains("no mini-cluster is running");
  }

  @Test
  void stopEndsTheServersAndRemovesTheContext() throws Exception {
    Process mini = startMini();
    Shell shell = new Shell(Map.of("LEASEFS_CONFIG", config().toString()));

    assertThat(shell.run("mini", "stop").mustBe(0).out()).contains("data was removed");

    assertThat(mini.inputReader().lines()).anyMatch(line -> line.endsWith("/metrics"));
    assertThat(mini.waitFor()).isEqualTo(143);
    assertThat(started).noneMatch(ProcessHandle::isAlive);
    assertThat(temporaryFolders()).isEmpty();
    shell.run("mini", "stop").mustFail(2, "not a mini-cluster");
  }

  @Test
  void filesOutliveAMiniThatIsNotTemporary() throws Exception {
    Map<String, String> variables =
        Map.of("LEASEFS_CONFIG", config().toString(), "XDG_DATA_HOME", local.toString());
    Shell shell = new Shell(variables);
    Process first = start("mini", "--nodes", "1", "--replication", "1");
    shell.run("mkdir", "/kept").mustBe(0);
    shell.run("mini").mustFail(4, "already running in " + local.resolve("leasefs/mini"));
    assertThat(shell.run("mini", "stop").mustBe(0).out()).contains("the data is kept");
    assertThat(first.waitFor()).isEqualTo(143);
    started.clear();

    var _ = start("mini", "--nodes", "1", "--replication", "1");
    shell.run("stat", "/kept").mustBe(0);
    shell.run("mini", "stop").mustBe(0);
  }

  @Test
  void onlyTheMasterHasALargerHeap() throws Exception {
    assertThat(startMini().children().map(MiniEndTest::lastHeapFlag))
        .containsExactlyInAnyOrder("-Xmx1g", "-Xmx256m");
  }

  private static String lastHeapFlag(ProcessHandle server) {
    try {
      return Splitter.on('\0')
          .splitToStream(Files.readString(Path.of("/proc/" + server.pid() + "/cmdline")))
          .filter(flag -> flag.startsWith("-Xmx"))
          .toList()
          .getLast();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Test
  void stopIgnoresAStaleProcessId() throws Exception {
    Process unrelated = new ProcessBuilder("cat").start();
    started.add(unrelated.toHandle());
    Files.writeString(local.resolve("mini.pid"), unrelated.pid() + "\n");
    Files.writeString(
        config(), "contexts:\n  mini:\n    masters: 127.0.0.1:1\n    folder: " + local);

    new Shell(Map.of("LEASEFS_CONFIG", config().toString()))
        .run("mini", "stop")
        .mustFail(3, "no mini-cluster is running");
    assertThat(unrelated.isAlive()).isTrue();
  }

  /** Of the process that has locked this data folder. */
  private static long pid(Path folder) throws IOException {
    return Long.parseLong(Files.readString(folder.resolve("lock")).strip());
  }

  private Process restart(String server) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(Programs.command(List.of(), List.of("mini", "restart", server)));
    builder.environment().put("LEASEFS_CONFIG", config().toString());
    return builder.start();
  }

  private Process startMini() throws IOException {
    return start("mini", "--nodes", "1", "--temporary");
  }

  private Process start(String... arguments) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            Programs.command(List.of("-Djava.io.tmpdir=" + local), List.of(arguments)));
    builder.environment().put("XDG_DATA_HOME", local.toString());
    builder.environment().put("LEASEFS_CONFIG", config().toString());
    builder.redirectError(local.resolve("stderr").toFile());
    Process mini = builder.start();
    BufferedReader out = mini.inputReader();
    assertThat(Objects.requireNonNull(out.readLine(), this::stderr)).startsWith("cluster ready");
    started.add(mini.toHandle());
    mini.descendants().forEach(started::add);
    assertThat(started).hasSize(3);
    return mini;
  }

  private String stderr() {
    try {
      return Files.readString(local.resolve("stderr"));
    } catch (IOException e) {
      return e.toString();
    }
  }

  private Path config() {
    return local.resolve("config.yaml");
  }

  private List<Path> temporaryFolders() throws IOException {
    try (Stream<Path> files = Files.list(local)) {
      return files.filter(file -> file.getFileName().toString().startsWith("leasefs-")).toList();
    }
  }
}
