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
}
