package io.leasefs.cli.namespace;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class MountHintTest {
  private static final List<String> MOUNTS =
      List.of("/dev/sda1 / ext4 rw 0 0", "leasefs /mnt/my\\040fs fuse.leasefs rw 0 0");

  @Test
  void translatesOnlyPathsOnAMountOfACluster() {
    assertThat(MountHint.of(Path.of("/mnt/my fs/a/../b/c"), MOUNTS).orElseThrow())
        .contains("/mnt/my fs is a mount", ": /b/c,");
    assertThat(MountHint.of(Path.of("/mnt/my fs2/b"), MOUNTS)).isEmpty();
  }
}
