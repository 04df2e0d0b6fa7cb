package io.leasefs.cluster.loopback;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.DirectReadClient;
import io.leasefs.common.rpc.RemoteChunkServer;
import io.leasefs.common.rpc.channel.Channels;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Reconstruction over the direct port, which the simulator does not have. */
@Timeout(120)
class DegradedReadTest {
  private static final int CHUNK = (int) InProcessCluster.CHUNK_BYTES;
  private static final long PATIENCE_NANOS = 60_000_000_000L;
  private static final Pattern DIRECT_BYTES =
      Pattern.compile("(?m)^leasefs_direct_read_bytes_total (.*)");

  private final byte[] content = new byte[2 * CHUNK - 200_003];

  @Test
  @Tag("slow")
  void aLostChunkIsReadDirectlyDespiteACorruptSourceButNotAfterAThirdLoss() throws Exception {
    new Random(1).nextBytes(content);
    try (InProcessCluster cluster = InProcessCluster.start(4, List.of("--scrub-rate", "0"));
        LeaseFs client = cluster.client();
        Channels channels = new Channels("test", 1);
        DirectReadClient direct =
            new DirectReadClient(
                channels, at -> new RemoteChunkServer(channels, at, PATIENCE_NANOS))) {
      cluster.shell().pipe(content, "put", "-", "/file").mustBe(0);
      cluster.shell().run("ec", "set", "rs-2-2", "/", "--after", "0s").mustBe(0);
      while (LeaseFs.join(client.admin().status()).erasure().stripes() == 0
          || LeaseFs.join(client.admin().status()).stale() > 0) {
        Thread.sleep(50);
      }
      ChunkLayout lost = client.layout("/file").chunks().getFirst();
      ChunkLayout kept = client.layout("/file").chunks().getLast();
      cluster.stopChunkServer(holder(lost));
      List<String> parity = new ArrayList<>(cluster.names());
      parity.remove(holder(kept));
      ServerAddress helper = cluster.address(parity.getFirst());
      while (!direct.isOffered(helper)
          || client.layout("/file").chunks().getFirst().locations().size() < 3) {
        Thread.sleep(50);
      }

      double before = directBytes(cluster, holder(kept));
      while (directBytes(cluster, holder(kept)) == before) {
        assertReads(direct, helper, lost, 0, CHUNK);
      }
      assertReads(direct, helper, lost, 65_530, 65_543);
      assertReads(direct, helper, lost, 800_001, CHUNK);
      assertThat(cluster.shell().run("cat", "/file").outBytes()).isEqualTo(content);

      corrupt(cluster.folder(holder(kept)), kept);
      assertReads(direct, helper, lost, 0, CHUNK);
      assertThat(cluster.shell().run("cat", "/file").outBytes()).isEqualTo(content);

      cluster.stopChunkServer(holder(kept));
      cluster.stopChunkServer(parity.getLast());
      assertThatThrownBy(() -> assertReads(direct, helper, lost, 0, CHUNK))
          .hasMessage("the server refused the read");
    }
  }

  private void assertReads(
      DirectReads direct, ServerAddress server, ChunkLayout chunk, int from, int to)
      throws IOException {
    var range = new DirectReads.ChunkRange(chunk.handle(), chunk.seal().orElseThrow(), from, to);
    ByteBuffer found = ByteBuffer.allocate(to - from);
    try (DirectReads.RangeReader reader = direct.open(server, range, PATIENCE_NANOS)) {
      reader.read(found, 0);
    }
    assertThat(found.flip()).isEqualTo(ByteBuffer.wrap(content, from, to - from));
  }

  private static void corrupt(Path server, ChunkLayout chunk) throws IOException {
    String name = Long.toHexString(chunk.handle().value()) + ".data";
    try (Stream<Path> files = Files.walk(server.resolve("chunks"));
        FileChannel data =
            FileChannel.open(
                files.filter(file -> file.endsWith(name)).findFirst().orElseThrow(),
                StandardOpenOption.WRITE)) {
      data.write(ByteBuffer.allocate(8), 200_000);
    }
  }

  private static String holder(ChunkLayout chunk) {
    return chunk.configuration().members().getFirst().server().name();
  }

  private static double directBytes(InProcessCluster cluster, String server) throws IOException {
    try (InputStream page = cluster.metrics(server).toURL().openStream()) {
      return Double.parseDouble(
          DIRECT_BYTES
              .matcher(new String(page.readAllBytes(), UTF_8))
              .results()
              .findFirst()
              .orElseThrow()
              .group(1));
    }
  }
}
