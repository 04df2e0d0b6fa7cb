package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.client.FileReader;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.client.edge.RemoteNetwork;
import io.leasefs.common.api.DirectReads;
import io.leasefs.common.model.ChunkLayout;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.Location;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(300)
class DirectReadClusterTest {
  private static final long TIMEOUT_NANOS = 60_000_000_000L;

  private final byte[] content = new byte[(4 << 20) + 12_345];
  private final RemoteNetwork network = new RemoteNetwork(TIMEOUT_NANOS, false, Optional.empty());

  @Test
  void readsStayCorrectThroughFaultsCorruptionAndAFrozenServer(@TempDir Path directory)
      throws Exception {
    new Random(1).nextBytes(content);
    MiniConfig config =
        MiniConfig.in(
                directory,
                2,
                List.of("--replication", "2", "--chunk-size", "2MiB"),
                List.of("--allow-faults", "--scrub-rate", "0"))
            .withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs fs = LeaseFs.connect(LeaseFsConfig.of(List.of(cluster.masterAddress())), network)) {
      try (OutputStream out = fs.newOutputStream("/f")) {
        out.write(content);
      }
      assertContent(fs);
      ChunkLayout chunk = fs.layout("/f").chunks().getFirst();
      for (Location replica : chunk.locations()) {
        while (!network.directReads().isOffered(replica.address())
            || network
                .chunkServer(replica.address())
                .inspect(chunk.handle(), false)
                .get()
                .report()
                .seal()
                .isEmpty()) {
          Thread.sleep(10);
        }
      }
      assertContent(fs);

      ServerAddress server = chunk.locations().getFirst().address();
      ChunkSeal seal = chunk.seal().orElseThrow();
      assertDirectRead(server, chunk, seal);
      ChunkSeal other = new ChunkSeal(seal.serial() - 1, seal.lengthBytes(), seal.checksum());
      assertThatThrownBy(() -> assertDirectRead(server, chunk, other))
          .hasMessageContaining("refused");
      network.chunkServer(server).fault("cut", List.of("clients")).get();
      assertThatThrownBy(() -> assertDirectRead(server, chunk, seal))
          .hasMessageContaining("refused");
      network.chunkServer(server).fault("heal", List.of()).get();

      List<Path> files = dataFiles(directory, chunk);
      assertThat(files).hasSize(2);
      corrupt(files.get(0), 100_000);
      corrupt(files.get(1), 200_000);
      assertThatThrownBy(() -> assertDirectRead(server, chunk, seal))
          .hasMessageContaining("checksum");
      assertContent(fs);
      while (!isIntact(files.get(0)) && !isIntact(files.get(1))) {
        Thread.sleep(50);
      }
      for (Location replica : chunk.locations()) {
        while (!network
            .chunkServer(replica.address())
            .inspect(chunk.handle(), true)
            .get()
            .badBlocks()
            .isEmpty()) {
          Thread.sleep(50);
        }
      }

      cluster.chunkServers().getFirst().freeze();
      assertContent(fs);
      cluster.chunkServers().getFirst().kill();
      assertContent(fs);
    }
  }

  private void assertContent(LeaseFs fs) throws IOException {
    try (FileReader reader = fs.open("/f")) {
      assertThat(reader.stream().readAllBytes()).isEqualTo(content);
      Random random = new Random(2);
      for (int bits = 0; bits < 23; bits++) {
        int at = random.nextInt(content.length);
        ByteBuffer expected =
            ByteBuffer.wrap(content, at, Math.min(1 << bits, content.length - at));
        ByteBuffer got = ByteBuffer.allocate(1 << bits);
        assertThat(reader.read(at, got)).isEqualTo(expected.remaining());
        assertThat(got.flip()).isEqualTo(expected);
        reader.seek(at);
        assertThat(ByteBuffer.wrap(reader.stream().readNBytes(1 << bits))).isEqualTo(expected);
      }
    }
  }

  private void assertDirectRead(ServerAddress server, ChunkLayout chunk, ChunkSeal seal)
      throws IOException {
    var range = new DirectReads.ChunkRange(chunk.handle(), seal, 5, 500_005);
    ByteBuffer got = ByteBuffer.allocate(500_000);
    try (var reader =
        Objects.requireNonNull(network.directReads().open(server, range, TIMEOUT_NANOS))) {
      reader.read(got, 0);
    }
    assertThat(got.flip()).isEqualTo(ByteBuffer.wrap(content, 5, 500_000));
  }

  private static List<Path> dataFiles(Path directory, ChunkLayout chunk) throws IOException {
    try (Stream<Path> all = Files.walk(directory)) {
      return all.filter(path -> path.endsWith(Long.toHexString(chunk.handle().value()) + ".data"))
          .toList();
    }
  }

  private void corrupt(Path file, int at) throws IOException {
    try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
      channel.write(ByteBuffer.wrap(new byte[] {(byte) ~content[at]}), at);
    }
  }

  private boolean isIntact(Path file) throws IOException {
    return Arrays.equals(Files.readAllBytes(file), Arrays.copyOf(content, 2 << 20));
  }
}
