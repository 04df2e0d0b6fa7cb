package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsOutputStream;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ServerId;
import io.leasefs.testkit.LeaseFsExtension;
import io.leasefs.testkit.MiniCluster;
import java.io.InputStream;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

@Tag("slow")
@Tag("nightly")
class SyncTest {
  @RegisterExtension
  static final LeaseFsExtension CLUSTER = new LeaseFsExtension(3, "--chunk-size", "1MiB");

  @Test
  void syncOfManyChunksSurvivesAReplicaKilledAfterTheFlush(LeaseFs fs, MiniCluster cluster)
      throws Exception {
    byte[] content = new byte[(18 << 20) + 100];
    new Random(1).nextBytes(content);
    try (LeaseFsOutputStream out = fs.newOutputStream("/f")) {
      out.sync();
      out.write(content, 0, 10);
    }
    try (LeaseFsOutputStream out = fs.newAppendStream("/f")) {
      out.sync();
      out.write(content, 10, content.length - 20);
      out.sync();
      out.write(content, content.length - 10, 10);
      out.flush();
      ChunkLayout open = fs.layout("/f").chunks().getLast();
      ServerId victim = open.configuration().members().getLast().server();
      cluster.chunkServer(victim.name()).orElseThrow().kill();
      out.sync();
      assertThat(fs.layout("/f").chunks().getLast().configuration().memberAt(victim)).isEmpty();
    }
    try (LeaseFsOutputStream out = fs.newAppendStream("/f")) {
      out.sync();
    }
    try (InputStream in = fs.newInputStream("/f")) {
      assertThat(in.readAllBytes()).isEqualTo(content);
    }
  }
}
