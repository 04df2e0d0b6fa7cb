package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.SnapshotApi.CloneMode;
import io.leasefs.common.api.SnapshotApi.Difference;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.Location;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Snapshots and clones through the library, with real chunkservers. */
@Timeout(120)
class SnapshotsTest {
  private static final int CHUNK = 1 << 20;
  private static final CreateOptions OPTIONS =
      CreateOptions.DEFAULT.withParents(true).withChunkBytes(CHUNK).withReplication(2);

  private static InProcessCluster cluster;
  private final LeaseFs fs = cluster.client();

  @BeforeAll
  static void start() throws Exception {
    cluster = InProcessCluster.start(2);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void disconnect() {
    fs.close();
  }

  @Test
  void snapshotHoldsAcknowledgedRecordsWhileTheAppenderContinues() throws IOException {
    write("/log/records", new byte[0]);
    try (RecordAppender appender = fs.recordAppender("/log/records")) {
      for (String record : List.of("a", "b", "c")) {
        appender.append(record.getBytes(UTF_8));
        fs.snapshots().create("/log", record);
      }
      appender.append("d".getBytes(UTF_8));
    }
    assertThat(read("/log/.snapshot/a/records")).asString(UTF_8).isEqualTo("a");
    assertThat(read("/log/.snapshot/c/records")).asString(UTF_8).isEqualTo("abc");
    assertThat(read("/log/records")).asString(UTF_8).isEqualTo("abcd");
    assertThat(fs.snapshots().list("/log"))
        .extracting(SnapshotStatus::lengthBytes)
        .containsExactly(1L, 2L, 3L);
  }

  @Test
  void overwriteCopiesOnlyItsChunk() throws IOException {
    byte[] original = random(2 * CHUNK + 1000);
    write("/db/file", original);
    byte[] expected = original.clone();
    try (LeaseFsChannel channel = fs.newByteChannel("/db/file")) {
      overwrite(channel, original, 5, 1);
      expected[5] = 1;
      fs.snapshots().create("/db", "s");
      overwrite(channel, expected, 5, 2);
      overwrite(channel, expected, 2 * CHUNK + 7, 3);
    }
    assertThat(read("/db/file")).isEqualTo(expected);
    assertThat(read("/db/.snapshot/s/file")).isEqualTo(original);
    List<ChunkHandle> kept = handles("/db/.snapshot/s/file");
    assertThat(handles("/db/file").stream().filter(kept::contains)).containsExactly(kept.get(1));
    assertThat(fs.snapshots().diff("/db", "s"))
        .containsExactly(new Difference(Difference.Kind.MODIFIED, "file", false));

    fs.snapshots().restore("/db", "s");
    assertThat(read("/db/file")).isEqualTo(original);
    fs.restore("/db/.before-restore");
    assertThat(read("/db/.before-restore/file")).isEqualTo(expected);
  }

  @Test
  void clonesAreIndependentThroughTruncateAppendAndConcat() throws IOException {
    byte[] original = random(CHUNK + 5000);
    write("/tree/a", original);
    fs.clone("/tree", "/copy");
    assertThat(fs.usage("/copy").storedBytes()).isZero();

    fs.truncate("/copy/a", 300_000);
    try (FileWriter writer = fs.append("/tree/a")) {
      writer.write(7);
    }
    write("/tree/empty", new byte[0]);
    fs.clone("/tree/a", "/tree/empty", CloneMode.INTO_EMPTY);
    fs.concat("/copy/a", List.of("/tree/empty"));
    fs.delete("/tree", true, true);

    assertThat(read("/copy/a"))
        .isEqualTo(
            ByteBuffer.allocate(300_001 + original.length)
                .put(original, 0, 300_000)
                .put(original)
                .put((byte) 7)
                .array());
  }

  @Test
  @Tag("slow")
  void snapshotIsReadOnlyAndItsReplicasGoWithTheLastReference() throws Exception {
    byte[] original = random(1000);
    write("/old/file", original);
    ChunkLayout chunk = fs.layout("/old/file").chunks().getFirst();
    fs.snapshots().create("/old", "s");
    fs.delete("/old/file", false, true);

    assertThatThrownBy(() -> fs.append("/old/.snapshot/s/file"))
        .isInstanceOfSatisfying(
            LeaseFsException.class,
            e -> assertThat(e.reason()).isEqualTo(ErrorReason.READ_ONLY_SNAPSHOT));
    while (fs.snapshots().list("/old").getFirst().storedBytes() == 0) {
      Thread.sleep(20);
    }
    assertThat(read("/old/.snapshot/s/file")).isEqualTo(original);

    fs.snapshots().delete("/old", "s");
    for (Location replica : chunk.locations()) {
      while (fs.chunkServer(replica.address())
          .inspect(chunk.handle(), false)
          .handle((status, _) -> status != null)
          .get()) {
        Thread.sleep(20);
      }
    }
    assertThat(fs.exists("/old/.snapshot")).isFalse();
  }

  private static void overwrite(LeaseFsChannel channel, byte[] model, int offset, int value)
      throws IOException {
    model[offset] = (byte) value;
    channel.write(ByteBuffer.wrap(model, offset, 1), offset);
  }

  private static byte[] random(int length) {
    byte[] bytes = new byte[length];
    new Random(length).nextBytes(bytes);
    return bytes;
  }

  private void write(String path, byte[] content) {
    try (FileWriter writer = fs.create(path, OPTIONS)) {
      writer.write(content);
    }
  }

  private byte[] read(String path) throws IOException {
    try (InputStream in = fs.newInputStream(path)) {
      return in.readAllBytes();
    }
  }

  private List<ChunkHandle> handles(String path) {
    return fs.layout(path).chunks().stream().map(ChunkLayout::handle).toList();
  }
}
