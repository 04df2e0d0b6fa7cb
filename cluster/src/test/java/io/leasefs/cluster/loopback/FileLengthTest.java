package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CacheOptions;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.model.FileStatus;
import java.nio.ByteBuffer;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The length of a file whose last chunk is open. */
class FileLengthTest {
  private InProcessCluster cluster;
  private LeaseFs files;

  @BeforeEach
  void start() throws Exception {
    cluster = InProcessCluster.start(1);
    files = cluster.client();
    var _ = files.touch("/log", CreateOptions.DEFAULT.withReplication(1), 0);
  }

  @AfterEach
  void stop() {
    files.close();
    cluster.close();
  }

  @Test
  @Tag("slow")
  void statAndListingsCountTheLastChunk() {
    try (LeaseFs cached = LeaseFs.connect(config().withCache(CacheOptions.named("reader")))) {
      assertThat(cached.stat("/log").lengthBytes()).isZero();
      appendRecord().close();
      assertThat(files.list("/").next().lengthBytes()).isEqualTo(100);
      appendRecord().close();
      assertThat(files.stat("/log").lengthBytes()).isEqualTo(200);
      appendRecord().close();
      assertThat(cached.stat("/log").lengthBytes()).isEqualTo(300);
      assertThat(cluster.shell().run("ls", "--json", "/").out()).contains("\"lengthBytes\": 300");
    }
  }

  @Test
  @Tag("slow")
  void anUnavailableLastChunkLeavesTheLengthIncomplete() {
    RecordAppender records = appendRecord();
    assertThat(files.stat("/log").lengthIncomplete()).isFalse();
    cluster.stopChunkServer(cluster.names().getFirst());
    records.close();
    try (LeaseFs impatient = LeaseFs.connect(config().withTimeout(Duration.ofMillis(700)))) {
      FileStatus listed = impatient.list("/").next();
      assertThat(listed.lengthIncomplete()).isTrue();
      assertThat(listed.lengthBytes()).isZero();
      assertThat(impatient.stat("/log")).isEqualTo(listed);
    }
  }

  @Test
  @Tag("slow")
  void everyLookupCountsTheOldAndTheNewBytesOfAReopenedFile() {
    writeAndSeal(1000);
    try (LeaseFs cached = LeaseFs.connect(config().withCache(CacheOptions.named("reader")))) {
      assertThat(cached.stat("/log").lengthBytes()).isEqualTo(1000);
      try (RecordAppender _ = appendRecord()) {
        FileStatus status = cached.stat("/log");
        assertThat(status.lengthBytes()).isEqualTo(1100);
        assertThat(files.list("/").next()).isEqualTo(status);
        assertThat(files.usage("/")).isEqualTo(new Usage(1, 1, 1100, 1100, 1));
        assertThat(files.usage("/log")).isEqualTo(new Usage(1, 0, 1100, 1100, 1));
        assertThat(files.usage(files.mkdir("/other").path().text()).lengthBytes()).isZero();
        assertThat(cluster.shell().run("find", "--max-size", "1099").mustBe(0).out()).isEmpty();
      }
    }
  }

  @Test
  @Tag("slow")
  void aReopenedFileWhoseReplicasAreDownKeepsItsSealedLength() {
    writeAndSeal(1000);
    try (RecordAppender _ = appendRecord();
        LeaseFs impatient = LeaseFs.connect(config().withTimeout(Duration.ofMillis(700)))) {
      cluster.stopChunkServer(cluster.names().getFirst());
      FileStatus listed = impatient.list("/").next();
      assertThat(listed.lengthBytes()).isEqualTo(1000);
      assertThat(listed.lengthIncomplete()).isTrue();
      Usage usage = impatient.usage("/");
      assertThat(usage.lengthBytes()).isEqualTo(1000);
      assertThat(usage.lengthIncomplete()).isTrue();
      assertThatThrownBy(() -> impatient.withFlushedLength(listed)).hasMessageContaining("/log");
      CommandLineRun find = cluster.shell().run("--timeout", "700ms", "find", "--max-size", "1050");
      assertThat(find.mustBe(1).out()).isEmpty();
      assertThat(find.err()).contains("/log: the size is a lower bound");
      cluster.shell().run("--timeout", "700ms", "ls", "/").mustBe(1);
      cluster.shell().run("--timeout", "700ms", "du", "-s", "/").mustBe(1);
    }
  }

  private void writeAndSeal(int length) {
    try (FileWriter writer = files.append("/log")) {
      writer.write(ByteBuffer.allocate(length));
    }
  }

  private LeaseFsConfig config() {
    return LeaseFsConfig.of(cluster.masterAddress().toString());
  }

  private RecordAppender appendRecord() {
    RecordAppender records = files.recordAppender("/log");
    var _ = records.append(ByteBuffer.allocate(100));
    return records;
  }
}
