package io.leasefs.cluster.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.AtomicPut;
import io.leasefs.client.BulkWriter;
import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.client.RecordAppender;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.FileLayout;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.channel.Channels;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A user who may write, but not read or list, has every way of writing at every size. */
@Tag("slow")
@Timeout(120)
class WriteOnlyAccessTest {
  private static final int SMALL = 10;
  private static final int LARGE = 2_500_000;
  private static final CreateOptions OPTIONS = CreateOptions.DEFAULT.withChunkBytes(1 << 20);

  private static MiniCluster cluster;
  private static LeaseFs admin;
  private static LeaseFs bob;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster =
        MiniCluster.start(
            MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"));
    admin = cluster.connect();
    bob = cluster.connect(new Identity("bob", Role.USER));
    admin.mkdir("/drop", false, 0733);
  }

  @AfterAll
  static void stop() {
    bob.close();
    admin.close();
    cluster.close();
  }

  @ParameterizedTest
  @ValueSource(ints = {SMALL, LARGE})
  void changesAFileThatItCannotRead(int bytes) throws IOException {
    String path = "/drop/changed-" + bytes;
    write(admin.create(path, OPTIONS.withMode(0622)), bytes);
    assertDenied(() -> bob.open(path));

    write(bob.append(path), bytes);
    write(bob.appendExclusive(path), bytes);
    assertThat(admin.stat(path).lengthBytes()).isEqualTo(3L * bytes);

    admin.snapshots().create("/drop", "before-" + bytes);
    try (LeaseFsChannel channel = bob.newByteChannel(path)) {
      channel.write(ByteBuffer.allocate(bytes), 1);
      channel.write(ByteBuffer.allocate(bytes), channel.size());
      channel.sync();
      assertThat(channel.size()).isEqualTo(4L * bytes);
      assertThat(bob.stat(path).lengthBytes()).isEqualTo(4L * bytes);
      assertThatThrownBy(() -> channel.read(ByteBuffer.allocate(1), 0))
          .isInstanceOf(IOException.class);
      channel.truncate(bytes + 1);
    }
    bob.truncate(path, bytes);
    bob.extend(path, 2L * bytes);
    try (RecordAppender records = bob.recordAppender(path)) {
      records.append(new byte[SMALL]);
    }
    assertThat(admin.stat(path).lengthBytes()).isEqualTo(2L * bytes + SMALL);
  }

  @ParameterizedTest
  @ValueSource(ints = {SMALL, LARGE})
  void createsFilesThatNobodyMayOpen(int bytes) {
    CreateOptions closed = OPTIONS.withMode(0);
    String path = "/drop/new-" + bytes + "-";
    write(bob.create(path + "stream", closed), bytes);
    write(bob.createExclusive(path + "exclusive", closed, false), bytes);
    for (long token : new long[] {0, 0, 7}) {
      try (AtomicPut put = bob.put(path + "put", closed, true, token)) {
        put.writer().write(new byte[bytes]);
        put.commit(Optional.of(1_000L));
      }
    }
    try (BulkWriter bulk = bob.bulkWriter()) {
      int most = Math.min(bytes, BulkWriter.MAX_FILE_BYTES);
      bulk.put(path + "bulk", ByteBuffer.allocate(most), closed, true, Optional.empty()).join();
    }
    for (String name : List.of("stream", "exclusive", "put")) {
      assertThat(admin.stat(path + name).lengthBytes()).as(name).isEqualTo(bytes);
    }
    assertDenied(() -> bob.list("/drop", "", 1));
  }

  @Test
  void seesNoChecksums() {
    String path = "/drop/secret";
    write(admin.create(path, OPTIONS.withMode(0622)), LARGE);
    write(bob.append(path), LARGE);

    try (Channels channels =
        new Channels("bob", 1)
            .secure(Tls.load(cluster.authority().issue(new Identity("bob", Role.USER))))) {
      MasterApi master = new RemoteMaster(channels, cluster.masterAddress(), 30_000_000_000L);
      FileLayout layout = master.layout(admin.stat(path).id(), 0, 100).join();
      assertThat(checksums(layout.chunks())).isNotEmpty().containsOnly(0);
      ChunkHandle first = layout.chunks().getFirst().handle();
      assertThat(checksums(List.of(master.chunkLayout(first, 0, 0).join()))).containsOnly(0);

      admin.setMode(path, 0666);
      layout = master.layout(admin.stat(path).id(), 0, 100).join();
      assertThat(checksums(layout.chunks())).hasSizeGreaterThan(3).doesNotContain(0);
    }
  }

  private static List<Integer> checksums(List<ChunkLayout> chunks) {
    return chunks.stream()
        .flatMap(chunk -> chunk.seal().stream())
        .map(ChunkSeal::checksum)
        .toList();
  }

  @Test
  void deleteIsCheckedThroughoutTheTreeWithoutDeleting() {
    bob.mkdir("/drop/tree", false, 0777);
    bob.checkDelete("/drop/tree");
    admin.mkdirs("/drop/tree/theirs/entry");
    assertDenied(() -> bob.checkDelete("/drop/tree"));
    admin.checkDelete("/drop/tree");
    assertThat(admin.exists("/drop/tree/theirs/entry")).isTrue();
  }

  private static void write(FileWriter writer, int bytes) {
    try (writer) {
      writer.write(new byte[bytes]);
      writer.sync();
    }
  }

  private static void assertDenied(ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.PERMISSION));
  }
}
