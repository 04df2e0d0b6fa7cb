package io.leasefs.chunkserver.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.edge.Disk;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.server.disk.LocalDisk;
import io.leasefs.simulator.disk.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServerRecordTest {
  @TempDir private Path folder;

  private ServerRecord open() throws IOException {
    return ServerRecord.open(new LocalDisk(folder));
  }

  @Test
  void remembersAllThreeAndNeverLess() throws IOException {
    ServerRecord record = open();
    record.storeTerm(7);
    record.storeCluster("c1");
    record.storeOrdinal(4711);
    record.storeOrdinal(4000);
    record.storeTerm(6);
    ServerRecord again = open();
    assertThat(again.term()).isEqualTo(7);
    assertThat(again.clusterId()).isEqualTo("c1");
    assertThat(again.ordinal()).isEqualTo(4711);
  }

  @Test
  void storedTermSurvivesAPowerCut() throws IOException {
    // The seed decides which of the writes that were not forced survive.
    for (long seed = 1; seed <= 50; seed++) {
      SimulatedDisk disk = new SimulatedDisk(seed, 1L << 30);
      ServerRecord.open(disk).storeTerm(7);

      disk.cutPower();

      assertThat(ServerRecord.open(disk).term()).as("seed %d", seed).isEqualTo(7);
    }
  }

  @Test
  void fileOfBeforeOrdinalsIsRead() throws IOException {
    String body = "term: 2\ncluster: c1\n";
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(UTF_8));
    Files.writeString(
        folder.resolve("server"), body + String.format("crc32c: %08x\n", crc.getValue()));
    assertThat(open().term()).isEqualTo(2);
    assertThat(open().ordinal()).isZero();
  }

  @Test
  void flippedDigitIsDamage() throws IOException {
    open().storeOrdinal(4711);
    Path file = folder.resolve("server");
    Files.writeString(file, Files.readString(file).replace("4711", "4710"));
    assertThatThrownBy(this::open).hasMessageContaining("corrupt");
  }

  @Test
  void survivesTheLossOfOneDirectory(@TempDir Path added) throws IOException {
    open().storeTerm(7);
    open().storeCluster("c1");
    List<Disk> both = List.of(new LocalDisk(folder), new LocalDisk(added));
    ServerRecord.open(both).storeCluster("c1");
    Files.writeString(folder.resolve("server"), "garbage");
    assertThat(ServerRecord.open(both).term()).isEqualTo(7);
  }

  @Test
  void directoriesOfDifferentClustersAreRefused(@TempDir Path other) throws IOException {
    open().storeCluster("c1");
    ServerRecord.open(new LocalDisk(other)).storeCluster("c2");
    assertThatThrownBy(
            () -> ServerRecord.open(List.of(new LocalDisk(folder), new LocalDisk(other))))
        .hasMessageContaining("different clusters");
  }

  @Test
  void featureLevelIsUsedOnlyOnceADirectoryHasItsFormat() throws IOException {
    ServerRecord.DirectoryFormat broken =
        _ -> {
          throw new IOException("broken");
        };
    ServerRecord record = ServerRecord.open(List.of());
    record.writeThrough(List.of(), List.of(broken));
    assertThatThrownBy(() -> record.storeFeatureLevel(FeatureLevel.NEWEST)).hasMessage("broken");
    assertThat(record.featureLevel()).isEqualTo(FeatureLevel.INITIAL);

    List<FeatureLevel> raised = new ArrayList<>();
    ServerRecord other = ServerRecord.open(List.of());
    other.writeThrough(List.of(), List.of(broken, raised::add));
    other.storeFeatureLevel(FeatureLevel.NEWEST);
    assertThat(raised).containsExactly(FeatureLevel.NEWEST);
    assertThat(other.featureLevel()).isEqualTo(FeatureLevel.NEWEST);
  }
}
