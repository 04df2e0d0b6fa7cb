package io.leasefs.cluster.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.CreateOptions;
import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsChannel;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Access tokens for chunks whose first file belongs to another user, or is gone. */
@Tag("slow")
@Timeout(120)
class SharedChunkAccessTest {
  private static final CreateOptions OPTIONS =
      CreateOptions.DEFAULT.withReplication(1).withParents(true);

  @Test
  void eachUserKeepsAccessThroughItsOwnCopy(@TempDir Path directory) throws Exception {
    MiniConfig config =
        MiniConfig.in(directory, 1, List.of("--replication", "1"), List.of())
            .withSecure(true)
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs admin = cluster.connect();
        LeaseFs alice = cluster.connect(new Identity("alice", Role.USER));
        LeaseFs bob = cluster.connect(new Identity("bob", Role.USER))) {
      admin.setMode("/", 0777);
      try (FileWriter writer = alice.create("/alice/file", OPTIONS)) {
        writer.write("one".getBytes(UTF_8));
      }
      alice.snapshots().create("/alice", "s");
      bob.mkdir("/bob", false, 0700);
      bob.clone("/alice/file", "/bob/edited");
      bob.clone("/alice/file", "/bob/kept");
      alice.setMode("/alice", 0700);

      assertThatThrownBy(() -> bob.open("/alice/.snapshot/s/file"))
          .isInstanceOfSatisfying(
              LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.PERMISSION));
      try (LeaseFsChannel channel = bob.newByteChannel("/bob/edited")) {
        channel.write(ByteBuffer.wrap("two".getBytes(UTF_8)), 0);
      }
      FileId original = alice.stat("/alice/file").id();
      alice.delete("/alice/file", false, true);
      while (!isPurged(admin, original)) {
        Thread.sleep(20);
      }
      assertThat(read(alice, "/alice/.snapshot/s/file")).isEqualTo("one");
      assertThat(read(bob, "/bob/kept")).isEqualTo("one");
      assertThat(read(bob, "/bob/edited")).isEqualTo("two");
    }
  }

  private static boolean isPurged(LeaseFs admin, FileId file) {
    try {
      var _ = admin.layoutById(file);
      return false;
    } catch (LeaseFsException e) {
      assertThat(e.code()).isEqualTo(ErrorCode.NOT_FOUND);
      return true;
    }
  }

  private static String read(LeaseFs fs, String path) throws IOException {
    try (InputStream in = fs.newInputStream(path)) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
