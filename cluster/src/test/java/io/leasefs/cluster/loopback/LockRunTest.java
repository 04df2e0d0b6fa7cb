package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LockOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.jar.Attributes;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code lock run} through the launcher. The jobs wait by reading their standard input. */
@Tag("slow")
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class LockRunTest {
  @TempDir static Path home;
  private static InProcessCluster cluster;

  private final LeaseFs files = cluster.client();
  private final String lock = UUID.randomUUID().toString();
  private final List<Process> started = new ArrayList<>();

  /** Makes a distribution whose only jar refers to the class path of this test. */
  @BeforeAll
  static void install() throws Exception {
    Files.copy(
        Path.of("../bin/leasefs"), Files.createDirectory(home.resolve("bin")).resolve("leasefs"));
    Manifest manifest = new Manifest();
    manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
    manifest
        .getMainAttributes()
        .put(
            Attributes.Name.CLASS_PATH,
            Splitter.on(':')
                .omitEmptyStrings()
                .splitToStream(System.getProperty("java.class.path"))
                .map(entry -> Path.of(entry).toUri().toString())
                .collect(Collectors.joining(" ")));
    Path jar = Files.createDirectory(home.resolve("lib")).resolve("test.jar");
    new JarOutputStream(Files.newOutputStream(jar), manifest).close();
    cluster = InProcessCluster.start(1);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void endLeftovers() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    files.close();
  }

  @Test
  void theCommandInheritsWhatItWouldWithoutTheLock() throws Exception {
    Files.writeString(
        home.resolve("no-shebang"),
        """
        printf '%s|' "$@" "$LATIN" | od -An -tx1
        cat <&7
        ls /proc/self/fd
        grep SigBlk /proc/self/status
        sh -c 'kill -USR1 $$'
        exit $?
        """);
    // The last "cat" is a child of the wrapper that ends only after it.
    Process shell =
        bash(
            """
            chmod +x no-shebang
            export LATIN=$'\\xe8'
            (exec ./no-shebang $'caf\\xe9' '' 7<<<seven >direct 2> >(cat >/dev/null))
            echo $?
            (exec $RUN -- ./no-shebang $'caf\\xe9' '' 7<<<seven >wrapped 2> >(cat >/dev/null))
            echo $?
            """);
    assertThat(shell.inputReader().lines()).containsExactly("138", "138");
    assertThat(home.resolve("wrapped"))
        .hasSameTextualContentAs(home.resolve("direct"))
        .content()
        .contains("63 61 66 e9 7c 7c e8 7c", "seven");
  }

  @Test
  void theLockIsHeldUntilADetachedDescendantEnds() throws Exception {
    Process wrapper =
        run(
            "",
            """
            exec 3<&0
            setsid sh -c "while kill -0 $$ 2>/dev/null; do sleep 0.05; done; echo orphaned; read line <&3" &
            exit 7
            """);
    assertThat(wrapper.inputReader().readLine()).isEqualTo("orphaned");
    assertHeld();
    wrapper.getOutputStream().close();
    assertThat(wrapper.waitFor()).isEqualTo(7);
    assertThat(files.locks().get(lock)).isEmpty();
  }

  @Test
  void losingTheLockKillsAnOrphanThatIgnoresSigterm() throws Exception {
    Process wrapper =
        run(
            "--grace 1h",
            """
            trap '' TERM
            (setsid sleep 120 >/dev/null 2>&1 & echo $!)
            read line
            """);
    long orphan = Long.parseLong(wrapper.inputReader().readLine());
    files.locks().revoke(lock, files.locks().get(lock).orElseThrow().token());
    assertThat(wrapper.waitFor()).isEqualTo(8);
    assertThat(ProcessHandle.of(orphan)).isEmpty();
  }

  @Test
  void aSignalledWrapperKeepsTheLockWhileAWorkerShutsDown() throws Exception {
    Process wrapper =
        run(
            "--grace 1h",
            """
            sh -c 'trap "echo stopping; read line; echo stopped; exit" TERM; echo ready; read line'
            echo unreachable
            """);
    assertThat(wrapper.inputReader().readLine()).isEqualTo("ready");
    signal(wrapper, "USR1 USR2 ALRM QUIT RTMIN TERM");
    assertThat(wrapper.inputReader().readLine()).isEqualTo("stopping");
    assertHeld();
    wrapper.getOutputStream().close();
    assertThat(wrapper.inputReader().lines()).containsExactly("stopped");
    assertThat(wrapper.waitFor()).isEqualTo(143);
    assertThat(files.locks().get(lock)).isEmpty();
  }

  @Test
  void aJobIsKilledAfterTheGrace() throws Exception {
    Process wrapper = run("--grace 100ms 2>&1", "trap '' TERM; echo $$; read line");
    long job = Long.parseLong(wrapper.inputReader().readLine());
    signal(wrapper, "HUP");
    assertThat(wrapper.inputReader().readLine()).contains("killed the command after the --grace");
    assertThat(wrapper.waitFor()).isEqualTo(129);
    assertThat(ProcessHandle.of(job)).isEmpty();
  }

  @Test
  void ctrlCOnATerminalIsLeftToTheCommand() throws Exception {
    // The signal ends "cat". If it arrived just before a "read", the shell would postpone the trap.
    Files.writeString(
        home.resolve("interactive"),
        "trap 'echo caught' INT; echo ready | cat - /dev/tty; read line </dev/tty; exit 5");
    Process terminal = bash("SHELL=/bin/sh script -qec \"exec $RUN -- sh interactive\" /dev/null");
    assertThat(terminal.inputReader().readLine()).isEqualTo("ready");
    terminal.outputWriter().append('\3').flush();
    assertThat(terminal.inputReader().readLine()).endsWith("caught");
    assertHeld();
    terminal.outputWriter().append('\n').flush();
    assertThat(terminal.waitFor()).isEqualTo(5);
  }

  private void assertHeld() {
    assertThat(files.locks().tryAcquire(lock, LockOptions.DEFAULT, Duration.ofSeconds(1)))
        .isEmpty();
  }

  private void signal(Process process, String names) throws Exception {
    String script = "for name in %s; do kill -$name %d; done".formatted(names, process.pid());
    assertThat(bash(script).waitFor()).isZero();
  }

  private Process run(String options, String job) throws IOException {
    Files.writeString(home.resolve(lock), job);
    return bash("exec $RUN " + options + " -- sh " + lock);
  }

  private Process bash(String script) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder("env", "--default-signal", "bash", "-c", script)
            .directory(home.toFile())
            .redirectError(ProcessBuilder.Redirect.INHERIT);
    builder
        .environment()
        .putAll(
            Map.of(
                "RUN", "bash bin/leasefs lock run " + lock,
                "XDG_CONFIG_HOME", home.toString(),
                "LEASEFS_JAVA_HOME", System.getProperty("java.home"),
                "LEASEFS_MASTER", cluster.masterAddress().toString()));
    started.add(builder.start());
    return started.getLast();
  }
}
