package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The {@code ec} commands, and a conversion over real connections. */
@Timeout(120)
class EcCommandsTest {
  private static final int FILE_BYTES = 600_000;
  private static InProcessCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(4);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void badPoliciesAreRefused() {
    run("touch /file").mustBe(0);
    run("ec set rs-6-3 /").mustFail(2, "rs-6-3 needs 9 chunkservers, and the cluster has 4");
    run("ec set rs-3-1 /").mustFail(2, "not an erasure coding scheme");
    run("ec set raid6 /").mustFail(2, "not an erasure coding scheme");
    assertThat(run("ec set rs-2-2 /file").err()).contains("/file: is a file, not a directory");
  }

  @Test
  void aTreeIsConvertedAndConvertedBack() throws Exception {
    pipe(FILE_BYTES, "put -p - /archive/a").mustBe(0);
    pipe(FILE_BYTES, "put -p - /archive/old/b").mustBe(0);
    pipe(10, "put - /archive/small").mustBe(0);
    byte[] content = run("cat /archive/a").outBytes();

    run("ec set rs-2-2 /archive --after 0s").mustBe(0);
    assertThat(run("ec ls").outLines().getLast()).matches("rs-2-2 .* /archive");
    awaitStoredBytes(4 * FILE_BYTES + 30);
    assertThat(run("status").outLines()).contains("stripes  1: 0 degraded, 0 being converted");
    assertThat(run("cat /archive/a").outBytes()).isEqualTo(content);
    assertThat(run("ec clear /archive/old").mustBe(0).err())
        .contains("the policy of /archive applies");

    run("ec clear /archive").mustBe(0);
    awaitStoredBytes(6 * FILE_BYTES + 30);
    assertThat(run("cat /archive/a").outBytes()).isEqualTo(content);
  }

  @Test
  void aTerminalIsAskedBeforeFilesSurviveFewerFailures() {
    pipe(FILE_BYTES, "put -p - /asked/three").mustBe(0);
    pipe(FILE_BYTES, "put -p - /asked/sub/four").mustBe(0);
    pipe(10, "put - /asked/sub/small").mustBe(0);
    answer("n", "setrep -R 4 /asked/sub").mustBe(0);

    assertThat(answer("n", "ec set rs-2-2 /asked").mustBe(1).err())
        .contains("/asked", "1 file survives fewer failures", "[y/N]");
    assertThat(run("ec ls").out()).doesNotContain("/asked");
    answer("y", "ec set rs-2-2 /asked").mustBe(0);
    answer("n", "ec set rs-2-2 /asked --after 2h").mustBe(0);
    answer("n", "ec clear /asked").mustBe(0);
    run("ec set rs-2-2 /asked").mustBe(0);

    assertThat(answer("n", "setrep -R 2 /asked").mustBe(1).err())
        .contains("lower the number of replicas of 3 files", "[y/N]");
    answer("n", "setrep -R 2 /asked --yes").mustBe(0);
    assertThat(answer("n", "ec clear /asked").mustBe(1).err())
        .contains("2 files survive fewer failures");
    run("ec set rs-2-2 /asked/sub").mustBe(0);
    answer("n", "ec clear /asked/sub").mustBe(0);
    run("ec clear /asked").mustBe(0);
  }

  private static CommandLineRun answer(String answer, String line) {
    return cluster.shell().answer(answer, line.split(" ", -1));
  }

  private static void awaitStoredBytes(int expected) throws InterruptedException {
    try (LeaseFs client = cluster.client()) {
      while (client.usage("/archive").storedBytes() != expected
          || LeaseFs.join(client.admin().status()).erasure().convertingStripes() > 0) {
        Thread.sleep(50);
      }
    }
  }

  private static CommandLineRun run(String line) {
    return pipe(0, line);
  }

  private static CommandLineRun pipe(int bytes, String line) {
    byte[] input = new byte[bytes];
    new Random(line.hashCode()).nextBytes(input);
    return cluster.shell().pipe(input, line.split(" ", -1));
  }
}
