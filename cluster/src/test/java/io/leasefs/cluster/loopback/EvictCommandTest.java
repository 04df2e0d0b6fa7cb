package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.leasefs.cli.command.Waiting;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.common.api.ClientKey;
import io.leasefs.common.model.FilePath;
import io.leasefs.fuse.Mount;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** What {@code leasefs client evict} and the clients that it evicts report. */
@Tag("slow")
@Timeout(180)
class EvictCommandTest {
  @AutoClose private static InProcessCluster cluster;

  @TempDir Path home;
  @TempDir Path mountPoint;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = InProcessCluster.start(3);
  }

  @Test
  void itWarnsOfUnlistedFilesUntilTheClientIsEvicted() {
    try (LeaseFs victim = cluster.client()) {
      victim.mkdirs("/before");
      String id = ClientKey.of(victim.client()).toString();

      CommandLineRun refused = run("client", "evict", id).mustBe(2);
      assertThat(refused.err()).contains("any file that it has open", "not confirmed");
      victim.mkdirs("/still-allowed");

      run("client", "evict", id, "--yes").mustBe(0);
      CommandLineRun again = run("client", "evict", id, "--yes").mustBe(0);
      assertThat(again.err()).contains("is already evicted").doesNotContain("once it is", "lost");
    }
  }

  @Test
  void theLogOfAnEvictedMountNamesTheFileThatLostWrites() throws Exception {
    MountTest.requireFuse();
    Logger logger = (Logger) LoggerFactory.getLogger("io.leasefs");
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    logger.addAppender(log);
    LeaseFsConfig config = LeaseFsConfig.of(List.of(cluster.masterAddress()));
    try (Mount _ = Mount.open(config, mountPoint, TestMountOptions.of("/"))) {
      String script =
          "exec 3>\"$0\"; echo a >&3; sync \"$0\"; echo; read -r; echo b >&3; exec 3>&-;"
              + " mkdir \"$0.d\"; chmod 600 \"$0\"; echo c >>\"$0\"; mv \"$0\" \"$0.old\"";
      Process program =
          new ProcessBuilder("bash", "-c", script, mountPoint.resolve("journal").toString())
              .start();
      try {
        assertThat(program.getInputStream().read()).isEqualTo('\n');
        new Waiting("the mount in the list", 120_000_000_000L).until(() -> mountId().isPresent());
        new Waiting("the idle file in stat", 120_000_000_000L)
            .until(() -> run("stat", "/journal").out().contains("reported as open: client "));
        assertThat(run("why", "/journal").out())
            .contains("reported as open: client " + mountId().orElseThrow());
        assertThat(run("client", "get", mountId().orElseThrow()).out())
            .contains("files open (not verified):\n  /journal\n");
        run("client", "evict", mountId().orElseThrow(), "--yes").mustBe(0);
      } finally {
        program.getOutputStream().close();
        program.waitFor();
      }
    } finally {
      logger.detachAppender(log);
    }
    assertThat(List.copyOf(log.list))
        .extracting(ILoggingEvent::getFormattedMessage)
        .anyMatch(line -> line.contains("path=/journal "))
        .noneMatch(line -> line.contains(FilePath.HIDDEN_PREFIX));
  }

  @Test
  void anEvictedMirrorExits() throws Exception {
    run("mkdir", "/source").mustBe(0);
    var mirror =
        new FutureTask<>(() -> run("mirror", "run", "/source", "/standby", "--every", "1h"));
    Thread thread = Thread.ofPlatform().daemon().start(mirror);
    try {
      new Waiting("the mirror in the list", 120_000_000_000L)
          .until(() -> idOf("mirror run").isPresent());
      run("client", "evict", idOf("mirror run").orElseThrow(), "--yes").mustBe(0);
      CommandLineRun ended = mirror.get().mustBe(8);
      assertThat(ended.err()).contains("has evicted this client");
    } finally {
      thread.interrupt();
    }
  }

  private Optional<String> mountId() {
    return idOf(mountPoint.toString());
  }

  private Optional<String> idOf(String program) {
    return run("client", "ls").mustBe(0).outLines().stream()
        .filter(row -> row.contains(program))
        .map(row -> row.substring(0, ClientKey.DIGITS))
        .findFirst();
  }

  private CommandLineRun run(String... arguments) {
    String master = cluster.masterAddress().toString();
    return new Shell(Map.of("HOME", home.toString(), "LEASEFS_MASTER", master)).run(arguments);
  }
}
