package io.leasefs.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.cli.command.Streams;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.fake.MemoryCluster;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.PrintStream;
import java.io.SequenceInputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What {@code record} and {@code append} tell, and when. */
@Timeout(60)
class AppendingCommandsTest {
  private final MemoryCluster cluster = new MemoryCluster(16 << 20);
  private final MemoryServers servers = new MemoryServers(cluster);
  private final ByteArrayOutputStream out = new ByteArrayOutputStream();
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  @BeforeEach
  void create() {
    try (LeaseFs files = LeaseFs.connect(LeaseFsConfig.of(List.of(servers.master())))) {
      files.create("/f").close();
    }
  }

  @AfterEach
  void close() {
    servers.close();
  }

  @Test
  @Tag("slow")
  void recordWhoseAnswerIsLostIsToldAsUnknownAndThoseAroundItAsInTheFile() {
    cluster.unanswered = frame -> frame.payload().remaining() == 5;
    assertThat(run(text("a\nb\nlost\nc\n"), "record --per-line --timeout 2s")).isEqualTo(1);
    assertThat(out.toString(UTF_8).lines()).hasSize(3);
    assertThat(err.toString(UTF_8))
        .contains("0..1 in the file, 2 unknown, 3 in the file, any from 4 on not in the file")
        .doesNotContain("again");
  }

  @Test
  @Tag("slow")
  void recordEndsAtItsDeadlineThoughTheLibraryWouldWaitOn() {
    cluster.unanswered = frame -> frame.payload().remaining() == 5;
    assertThat(run(text("a\nlost\n"), "record --per-line --deadline 3s --timeout 100s"))
        .isEqualTo(1);
    assertThat(err.toString(UTF_8)).contains("--deadline", "0 in the file, 1 unknown");
  }

  @Test
  void recordsBeforeOneThatIsTooLargeAreTold() {
    assertThat(run(text("a\n" + "x".repeat(2 << 20)), "record --per-line")).isEqualTo(2);
    assertThat(err.toString(UTF_8)).contains("0 in the file, any from 1 on not in the file");
  }

  @Test
  @Tag("slow")
  void appendThatMeetsItsDeadlineTellsWhichBytesAreInTheFile() {
    cluster.unanswered = frame -> frame.payload().remaining() == 5;
    assertThat(run(text("x".repeat((1 << 20) + 5)), "append --deadline 3s")).isEqualTo(1);
    assertThat(err.toString(UTF_8))
        .contains("0..1048575 in the file, 1048576..1048580 unknown")
        .doesNotContain("again");
  }

  @Test
  void recordIsToldBeforeTheNextLineIsWaitedFor() {
    AtomicInteger told = new AtomicInteger();
    assertThat(run(lineThen(() -> told.set(out.size())), "record --per-line")).isZero();
    assertThat(told).hasPositiveValue();
  }

  @Test
  void appendWritesWhatItHasBeforeItWaitsForMore() {
    AtomicInteger arrived = new AtomicInteger();
    AtomicInteger atThePause = new AtomicInteger();
    cluster.unanswered =
        frame -> {
          arrived.addAndGet(frame.payload().remaining());
          return false;
        };
    assertThat(run(lineThen(() -> atThePause.set(arrived.get())), "append")).isZero();
    assertThat(atThePause).hasValue(2);
  }

  /** One line; {@code pause} runs where a pipe would keep its reader waiting. */
  private static InputStream lineThen(Runnable pause) {
    return new SequenceInputStream(
        text("a\n"),
        new ByteArrayInputStream(new byte[0]) {
          @Override
          public void close() {
            pause.run();
          }
        });
  }

  private static InputStream text(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }

  private int run(InputStream in, String command) {
    Streams streams =
        new Streams(
            in, out, new PrintStream(err, true, UTF_8), false, false, false, Map.of(), Path.of(""));
    return new Cli(CommandCatalogue.ofClient(), streams)
        .run(("-m " + servers.master() + " " + command + " - /f").split(" ", -1));
  }
}
