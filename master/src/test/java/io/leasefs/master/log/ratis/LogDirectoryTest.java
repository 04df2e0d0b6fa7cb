package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.model.ServerId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogDirectoryTest {
  @TempDir private Path root;

  private Path log;
  private Path checkpoint;
  private Path segment;
  private List<Path> directories;

  @BeforeEach
  void createFiles() throws IOException {
    log = root.resolve("log");
    Path group = LogDirectory.group(log);
    directories = List.of(log, group, group.resolve("sm"), group.resolve("current"));
    for (Path directory : directories) {
      Files.createDirectory(directory);
    }
    checkpoint = Files.createFile(group.resolve("sm/snapshot.1_9"));
    segment = Files.createFile(group.resolve("current/log_10-19"));
  }

  private boolean check() throws IOException {
    return StartupChecks.checkComplete(RatisSettings.alone(new ServerId("m1"), log));
  }

  @Test
  void linksAreFollowedAtEveryLevel() throws IOException {
    for (Path directory : directories) {
      Path moved = Files.move(directory, root.resolve("moved-" + directory.getFileName()));
      Files.createSymbolicLink(directory, moved);
      assertThat(check()).isTrue();
      assertThat(LogDirectory.files(log)).contains(checkpoint, segment);
    }
    Files.delete(checkpoint);
    assertThatThrownBy(this::check).hasMessageContaining("no checkpoint covers");
  }

  @Test
  void linkToAnUnmountedDiskIsNotTakenForAnEmptyLog() throws IOException {
    for (Path directory : directories) {
      Path moved = Files.move(directory, root.resolve("moved"));
      Files.createSymbolicLink(directory, root.resolve("unmounted"));
      assertThatThrownBy(this::check).hasMessageContaining(directory + " is a symbolic link");
      Files.delete(directory);
      Files.move(moved, directory);
    }
  }

  @Test
  void unfinishedTransferDoesNotCountAsACheckpoint() throws IOException {
    Path transfer = Files.createDirectories(LogDirectory.staging(log).resolve("snapshot-1"));
    Files.move(checkpoint, transfer.resolve("snapshot.1_9"));
    assertThatThrownBy(this::check).hasMessageContaining("no checkpoint covers");
  }
}
