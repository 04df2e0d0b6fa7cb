package io.leasefs.server.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BlockDeviceTest {
  @TempDir Path sysfs;

  @Test
  void aPartitionCountsTheRequestsOfItsDisk() throws IOException {
    Path partition = Files.createDirectories(sysfs.resolve("devices/sda/sda1"));
    Files.writeString(partition.resolve("partition"), "1\n");
    Files.writeString(
        partition.resolveSibling("stat"), "  1 9 9 9   20 9 9 9 9 9 9 300 9 9 9 4000 9\n");
    Files.createSymbolicLink(
        Files.createDirectories(sysfs.resolve("dev/block")).resolve("259:257"), partition);

    assertThat(BlockDevice.find(sysfs, 0x110301, "none").completedRequests()).isEqualTo(4321);
  }

  @Test
  void anAnonymousDeviceIsFoundByItsSource() throws IOException {
    Path device = Files.createDirectories(sysfs.resolve("class/block/sdb"));
    Files.writeString(device.resolve("stat"), "1 9 9 9 20 9 9 9 9 9 9\n");
    String source = Files.createFile(sysfs.resolve("sdb")).toString();

    assertThat(BlockDevice.find(sysfs, 42, source).completedRequests()).isEqualTo(21);
    assertThat(BlockDevice.find(sysfs, 42, "tmpfs").completedRequests()).isZero();
  }
}
