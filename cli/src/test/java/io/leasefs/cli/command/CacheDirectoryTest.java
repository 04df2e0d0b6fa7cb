package io.leasefs.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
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
  void refusesAFileAndALink(@TempDir Path directory) throws Exception {
    Path file = Files.createFile(directory.resolve("file"));
    Files.createSymbolicLink(directory.resolve(OWN), Files.createDirectory(directory.resolve("d")));

    assertThatThrownBy(() -> open(file)).hasMessageContaining("is not a directory");
    assertThatThrownBy(() -> open(file.resolve("d"))).hasMessageContaining("is not a directory");
    assertThatThrownBy(() -> open(directory)).hasMessageContaining("is a link");
  }

  @Test
  void secondMountStartsWithoutTheDirectoryAndLaterTakesItButNoReplacement(@TempDir Path directory)
      throws Exception {
    List<String> warnings = new ArrayList<>();
    Path own = directory.resolve(OWN);
    CacheDirectory first = open(directory);
    try (var second = new CacheDirectory(wanted(directory), warnings::add)) {
      assertThat(warnings).singleElement().asString().contains("another mount has it");
      Path moved = Files.move(own, directory.resolve("moved"));
      Path torn = Files.writeString(moved.resolve("1.data"), "text");
      Path planted = Files.writeString(Files.createDirectory(own).resolve("1.data"), "text");

      first.close();
      second.cache().orElseThrow().flush().join();

      assertThat(torn).doesNotExist();
      assertThat(planted).hasContent("text");
    }
  }

  @Test
  void otherFailureIsAWarning(@TempDir Path directory) throws Exception {
    List<String> warnings = new ArrayList<>();
    Path own = Files.createDirectory(directory.resolve(OWN));
    Files.createSymbolicLink(own.resolve("dangling"), own.resolve("missing"));

    new CacheDirectory(wanted(directory), warnings::add).close();

    assertThat(warnings).singleElement().asString().startsWith("continuing without a disk cache");
  }

  private static CacheDirectory open(Path directory) throws Exception {
    return new CacheDirectory(wanted(directory), Assertions::fail);
  }

  private static Optional<CacheDirectory.Wanted> wanted(Path directory) {
    return Optional.of(new CacheDirectory.Wanted(directory, 1 << 20));
  }
}
