package io.leasefs.server.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountTableTest {
  private static final String FSTAB =
      """
      UUID=0a1b / ext4 defaults 0 1
      /dev/sdb1 /disks/b/ xfs nofail 0 2
      LABEL=c   /disks/c\\040d xfs nofail 0 2
      #UUID=77 /disks/old xfs defaults 0 2
      tmpfs /disks/scratch tmpfs defaults 0 0

      """;
  private static final String ROOT_ONLY = "/dev/sda1 / ext4 rw 0 0\n";

  @Test
  void pathOnAConfiguredDiskIsMissingUntilThatDiskIsMounted() throws IOException {
    Path data = Path.of("/disks/b/leasefs");

    assertThat(new MountTable(FSTAB, ROOT_ONLY).missingMount(data)).contains(Path.of("/disks/b"));
    assertThat(new MountTable(FSTAB, ROOT_ONLY).missingMount(Path.of("/disks/c d"))).isPresent();
    assertThat(new MountTable(FSTAB, "/dev/sdb1 /disks/b xfs rw 0 0").missingMount(data)).isEmpty();
    assertThat(new MountTable(FSTAB, "/dev/sdz " + data + " xfs rw 0 0").missingMount(data))
        .isEmpty();
  }

  @Test
  void rootCommentsAndMemoryFileSystemsDoNotCount() throws IOException {
    MountTable table = new MountTable(FSTAB, "");

    assertThat(table.missingMount(Path.of("/disks/bb"))).isEmpty();
    assertThat(table.missingMount(Path.of("/disks/old/leasefs"))).isEmpty();
    assertThat(table.missingMount(Path.of("/disks/scratch/leasefs"))).isEmpty();
  }

  @Test
  void symbolicLinksAreFollowed(@TempDir Path directory) throws IOException {
    Path disk = Files.createDirectory(directory.resolve("disk")).toRealPath();
    Path link = Files.createSymbolicLink(directory.resolve("link"), disk);
    MountTable table = new MountTable("/dev/sdb1 " + disk + " xfs defaults", ROOT_ONLY);

    assertThat(table.missingMount(link.resolve("leasefs"))).contains(disk);
  }

  @Test
  void innermostAndLatestMountHoldsAPath() throws IOException {
    MountTable table =
        new MountTable(
            "", ROOT_ONLY + "none /disks/b tmpfs rw 0 0\n/dev/sdb /disks/b xfs ro,noatime 0 0");
    assertThat(table.holding(Path.of("/disks/b/data")))
        .isEqualTo(new MountTable.Entry("xfs", List.of("ro", "noatime")));
    assertThat(table.holding(Path.of("/disks/bb")).type()).isEqualTo("ext4");
  }
}
