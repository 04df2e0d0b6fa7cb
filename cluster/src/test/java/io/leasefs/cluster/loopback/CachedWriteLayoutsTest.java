package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Quota;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A channel writes without asking the master, while the file changes in other ways. */
@Tag("slow")
@Tag("nightly")
@Timeout(300)
class CachedWriteLayoutsTest {
  private static final int MIB = 1 << 20;

  @TempDir static Path directory;
  private static MiniCluster cluster;
  private static LeaseFs fs;

  @BeforeAll
  static void start() throws IOException {
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 3, List.of("--chunk-size", "1MiB"), List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    fs = cluster.connect();
  }

  @AfterAll
  static void stop() {
    try {
      fs.close();
    } finally {
      cluster.close();
    }
  }

  @Test
  void concatWaitsForTheChannelAndLaterWritesUseTheNewOffsets() throws IOException {
    put(fs, "/target", 100);
    put(fs, "/source", 200);
    try (LeaseFsChannel source = fs.newByteChannel("/source")) {
      write(source, 0, 1);
      assertThatThrownBy(() -> fs.concat("/target", List.of("/source")))
          .hasFieldOrPropertyWithValue("code", ErrorCode.FILE_IN_USE);
      write(source, 1, 2);
    }
    fs.concat("/target", List.of("/source"));
    try (LeaseFsChannel target = fs.newByteChannel("/target")) {
      write(target, 99, 3);
      write(target, 102, 4);
      write(target, 98, 5);
    }
    byte[] content = read("/target");
    assertThat(content).hasSize(300).containsSequence(0, 5, 3, 1, 2, 4, 0);
    assertThat(content[100]).isOne();
  }

  @Test
  void aLoweredQuotaAllowsTheOpenChunkAndNoFurtherOne() throws IOException {
    fs.mkdir("/limited");
    put(fs, "/limited/f", 100);
    try (LeaseFsChannel channel = fs.newByteChannel("/limited/f")) {
      write(channel, 0, 1);
      fs.setQuota("/limited", new Quota(1_000, Quota.UNLIMITED));
      assertThat(fs.quota("/limited").usedBytes()).isEqualTo(MIB);
      ByteBuffer growth = ByteBuffer.allocate(MIB);
      assertFails(ErrorCode.QUOTA_EXCEEDED, () -> channel.write(growth, 100));
      assertThat(growth.position()).isEqualTo(MIB - 100);
      write(channel, 1, 2);
    }
    assertThat(read("/limited/f")).hasSize(MIB).startsWith(1, 2, 0);
  }

  @Test
  void aWriterKeepsItsAccessUntilItCloses() throws IOException {
    fs.mkdir("/shared", false, 0777);
    try (LeaseFs user = cluster.connect(new Identity("etl", Role.USER))) {
      put(user, "/shared/f", 2 * MIB);
      try (LeaseFsChannel channel = user.newByteChannel("/shared/f")) {
        write(channel, 0, 1);
        fs.setMode("/shared/f", 0444);
        write(channel, 1, 2);
        write(channel, MIB, 3); // This chunk is not cached.
        channel.sync();
      }
      assertFails(ErrorCode.PERMISSION, () -> user.newByteChannel("/shared/f"));
    }
    byte[] content = read("/shared/f");
    assertThat(content).startsWith(1, 2, 0);
    assertThat(content[MIB]).isEqualTo((byte) 3);
  }

  @Test
  void syncReplacesAReplicaThatFailedAfterTheWrite() throws IOException {
    put(fs, "/synced", 18 * MIB + 10);
    try (LeaseFsChannel channel = fs.newByteChannel("/synced")) {
      channel.sync();
      for (int chunk = 0; chunk <= 18; chunk++) {
        write(channel, (long) chunk * MIB, 1);
      }
      channel.sync();
      write(channel, 17L * MIB, 2);
      write(channel, 18L * MIB + 10, 3);
      ChunkLayout open = fs.layout("/synced").chunks().getLast();
      ServerId victim = open.configuration().members().getLast().server();
      ServerChild server = cluster.chunkServer(victim.name()).orElseThrow();
      server.kill();
      try {
        channel.sync();
        assertThat(fs.layout("/synced").chunks().getLast().configuration().memberAt(victim))
            .isEmpty();
      } finally {
        cluster.restart(server);
      }
    }
    assertThat(read("/synced")).hasSize(18 * MIB + 11).endsWith(0, 3);
  }

  private static void assertFails(ErrorCode code, ThrowingCallable call) {
    assertThatThrownBy(call).cause().hasFieldOrPropertyWithValue("code", code);
  }

  private static void write(LeaseFsChannel channel, long offset, int value) throws IOException {
    channel.write(ByteBuffer.wrap(new byte[] {(byte) value}), offset);
  }

  private static void put(LeaseFs client, String path, int zeros) throws IOException {
    try (var out = client.newOutputStream(path)) {
      out.write(new byte[zeros]);
    }
  }

  private static byte[] read(String path) throws IOException {
    try (InputStream in = fs.newInputStream(path)) {
      return in.readAllBytes();
    }
  }
}
