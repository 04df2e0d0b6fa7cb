package io.leasefs.server.start;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FeatureLevel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DataDirectoryTest {
  @TempDir Path temporary;

  private interface Attempt {
    void run() throws IOException;
  }

  @Test
  void newFolderIsMadeAndMarked() throws IOException {
    Path path = temporary.resolve("a/b");
    try (DataDirectory folder = open(path, "cs1", Optional.empty())) {
      assertThat(folder.cluster()).isEmpty();
      assertThat(path.resolve("VERSION")).content().startsWith("format: 6\nrole: chunkserver\n");
      assertThat(path.resolve("VERSION.new")).doesNotExist();
    }
  }

  @Test
  void newAndOldDirectoriesAreClosedToOtherAccounts() throws IOException {
    Path path = temporary.resolve("data");
    for (int start = 1; start <= 2; start++) {
      open(path, "cs1", Optional.empty()).close();
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
          .isEqualTo("rwx------");
      Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
  }

  @Test
  void directoryOfSomebodyElseKeepsItsMode() throws IOException {
    var shared = PosixFilePermissions.fromString("rwxr-xr-x");
    Files.setPosixFilePermissions(temporary, shared);
    Files.createFile(temporary.resolve("notes"));
    assertThat(refusal(() -> open(temporary, "cs1", Optional.empty()))).contains("notes");
    assertThat(Files.getPosixFilePermissions(temporary)).isEqualTo(shared);
  }

  @Test
  void clusterOnceJoinedIsKeptOverARestart() throws IOException {
    try (DataDirectory folder = open(temporary, "cs1", Optional.empty())) {
      folder.joinCluster("c1");
      folder.joinCluster("c1");
      assertThat(refusal(() -> folder.joinCluster("c2"))).contains("belongs to cluster c1");
    }
    try (DataDirectory folder = open(temporary, "cs1", Optional.empty())) {
      assertThat(folder.cluster()).contains("c1");
    }
    assertThat(refusal(() -> open(temporary, "cs1", Optional.of("c2"))))
        .contains("belongs to cluster c1, not to c2");
  }

  @Test
  void clusterNamedLaterByTheOperatorIsWritten() throws IOException {
    open(temporary, "cs1", Optional.empty()).close();
    open(temporary, "cs1", Optional.of("c1")).close();
    try (DataDirectory folder = open(temporary, "cs1", Optional.empty())) {
      assertThat(folder.cluster()).contains("c1");
    }
  }

  @Test
  void mastersFolderOfFormat1IsTakenOverAndRaisedToLevelFour() throws IOException {
    DirectoryIdentity old = new DirectoryIdentity(1, "master", "m1", Optional.of("c1"));
    Files.write(temporary.resolve("VERSION"), old.toBytes());
    DataDirectory.open(temporary, "master", "m1", Optional.empty()).close();
    assertThat(temporary.resolve("VERSION")).content().startsWith("format: 11\nrole: master\n");
    try (DataDirectory folder = DataDirectory.open(temporary, "master", "m1", Optional.empty())) {
      assertThat(folder.cluster()).contains("c1");
    }
  }

  @Test
  void folderInUseIsRefusedWithTheProcessThatUsesIt() throws IOException {
    DataDirectory folder = open(temporary, "cs1", Optional.empty());
    assertThat(refusal(() -> open(temporary, "cs1", Optional.empty())))
        .isEqualTo(
            temporary
                + ": the data directory is in use by process "
                + ProcessHandle.current().pid());
    folder.close();
    open(temporary, "cs1", Optional.empty()).close();
  }

  @Test
  void anotherServersFolderIsRefused() throws IOException {
    open(temporary, "cs1", Optional.empty()).close();
    assertThat(refusal(() -> open(temporary, "cs2", Optional.empty())))
        .contains("belongs to chunkserver cs1, not to chunkserver cs2");
    assertThat(refusal(() -> DataDirectory.open(temporary, "master", "cs1", Optional.empty())))
        .contains("belongs to chunkserver cs1, not to master cs1");
    open(temporary, "cs1", Optional.empty()).close();
  }

  @Test
  void folderOfSomebodyElseIsLeftAlone() throws IOException {
    Files.writeString(temporary.resolve("thesis.tex"), "dear", UTF_8);
    assertThat(refusal(() -> open(temporary, "cs1", Optional.empty())))
        .contains("has no file VERSION, but holds thesis.tex");
    assertThat(temporary.resolve("VERSION")).doesNotExist();
  }

  @Test
  void leftoversOfAnInterruptedFirstStartDoNotMatter() throws IOException {
    Files.createDirectory(temporary.resolve("lost+found"));
    Files.writeString(temporary.resolve("VERSION.new"), "form", UTF_8);
    Files.writeString(temporary.resolve("lock"), "12345\n", UTF_8);
    open(temporary, "cs1", Optional.empty()).close();
    assertThat(temporary.resolve("VERSION")).exists();
  }

  @Test
  void newerFormatAndDamageAreRefusedAndTheFolderIsUnlocked() throws IOException {
    open(temporary, "cs1", Optional.empty()).close();
    Path version = temporary.resolve("VERSION");
    String good = Files.readString(version, UTF_8);
    Files.write(
        version, new DirectoryIdentity(8, "chunkserver", "cs1", Optional.empty()).toBytes());
    assertThat(refusal(() -> open(temporary, "cs1", Optional.empty()))).contains("format 8");
    Files.writeString(version, good.replace("cs1", "cs2"), UTF_8);
    assertThatThrownBy(() -> open(temporary, "cs1", Optional.empty()))
        .isInstanceOfSatisfying(
            LeaseFsException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.CORRUPT))
        .hasMessageContaining("is corrupt");
    Files.writeString(version, good, UTF_8);
    open(temporary, "cs1", Optional.empty()).close();
  }

  @Test
  void fileInPlaceOfTheFolderIsRefused() throws IOException {
    Path file = Files.createFile(temporary.resolve("file"));
    assertThat(refusal(() -> open(file, "cs1", Optional.empty()))).contains("is a file");
  }

  @Test
  void nameThatCannotBeOneIsRefused() {
    assertThat(refusal(() -> open(temporary, "../cs1", Optional.empty())))
        .contains("'../cs1' cannot name a server");
  }

  private static DataDirectory open(Path path, String server, Optional<String> cluster) {
    return DataDirectory.open(path, "chunkserver", server, cluster);
  }

  private static String refusal(Attempt attempt) {
    LeaseFsException e = catchThrowableOfType(LeaseFsException.class, attempt::run);
    assertThat(e).isNotNull();
    assertThat(e.hint()).isNotEmpty();
    assertThat(e.code().exitCode()).isEqualTo(2);
    return String.valueOf(e.getMessage());
  }

  @Test
  void formatRisesOnlyWithTheFeatureLevelAndNeverFalls() throws IOException {
    Path version = temporary.resolve("VERSION");
    try (var directory = DataDirectory.open(temporary, "master", "m1", Optional.empty())) {

      directory.raiseFormat(new FeatureLevel(2));
      assertThat(version).content().startsWith("format: 11\n");
      directory.raiseFormat(FeatureLevel.NEWEST);
      directory.joinCluster("c1");
    }
    try (var directory = DataDirectory.open(temporary, "master", "m1", Optional.empty())) {
      directory.raiseFormat(FeatureLevel.OLDEST);
    }
    assertThat(version).content().startsWith("format: 12\n");
  }
}
