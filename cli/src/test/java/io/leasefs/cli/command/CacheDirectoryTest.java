package io.leasefs.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.assertj.core.api.Assertions;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@NullMarked
class CacheDirectoryTest {
  private static final String OWN = "leasefs-" + (int) NativeCalls.call("geteuid");

  @Test
  void closesItsDirectoryToOthersAndLeavesOtherFilesAlone(@TempDir Path directory)
      throws Exception {
    Path own = Files.createDirectory(directory.resolve(OWN));
    Files.setPosixFilePermissions(own, PosixFilePermissions.fromString("rwxrwxrwx"));
    Path neighbour = Files.writeString(directory.resolve("1.data"), "text");
    Path torn = Files.writeString(own.resolve("1.data"), "text");

    try (CacheDirectory opened = open(directory)) {
      opened.cache().orElseThrow().flush().join();
    }

    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(own)))
        .isEqualTo("rwx------");
    assertThat(neighbour).hasContent("text");
    assertThat(torn).doesNotExist();
  }

  @Test
  void refusesAFileALinkAndADirectoryInWhichOthersCouldReplaceIt(@TempDir Path directory)
      throws Exception {
    Path file = Files.createFile(directory.resolve("file"));
    Files.createSymbolicLink(directory.resolve(OWN), Files.createDirectory(directory.resolve("d")));

    assertThatThrownBy(() -> open(file)).hasMessageContaining("is not a directory");
    assertThatThrownBy(() -> open(file.resolve("d"))).hasMessageContaining("is not a directory");
    assertThatThrownBy(() -> open(directory)).hasMessageContaining("is a link");
    Files.setPosixFilePermissions(directory, PosixFilePermissions.fromString("rwxrwxrwx"));
    assertThatThrownBy(() -> open(directory)).hasMessageContaining("everybody may replace");
  }

  private static CacheDirectory open(Path directory) throws Exception {
    return CacheDirectory.open(
        Optional.of(new CacheDirectory.Wanted(directory, 1 << 20)), Assertions::fail);
  }
}
