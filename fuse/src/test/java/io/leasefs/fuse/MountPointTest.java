package io.leasefs.fuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MountPointTest {
  @TempDir Path directory;

  @Test
  void missingDirectoryIsNotFound() {
    assertThatThrownBy(() -> MountPoint.check("mnt", directory.resolve("mnt")))
        .hasMessage("mnt: no such local directory")
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.NOT_FOUND));
  }

  @Test
  void fileIsRefused() throws IOException {
    Path file = Files.createFile(directory.resolve("mnt"));
    assertThatThrownBy(() -> MountPoint.check("mnt", file)).hasMessage("mnt: is not a directory");
  }

  @Test
  void onlyTheTopmostMountAtTheExactPathCounts() {
    MountPoint point = new MountPoint(Path.of("/a b"));
    String ours = "30 1 0:41 / /a\\040b rw shared:7 - fuse.leasefs leasefs rw\n";
    String local = "31 1 0:42 / /a\\040b rw - tmpfs tmpfs rw\n";
    assertThat(point.deviceIn(local + ours)).contains("0:41");
    assertThat(point.deviceIn(ours + local)).isEmpty();
    assertThat(new MountPoint(Path.of("/a")).deviceIn(ours)).isEmpty();
  }
}
