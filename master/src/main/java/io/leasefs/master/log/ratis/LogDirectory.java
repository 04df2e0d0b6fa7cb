package io.leasefs.master.log.ratis;

import static io.leasefs.common.error.LeaseFsException.invalid;

import java.io.IOException;
import java.nio.file.FileVisitOption;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.server.storage.RaftStorageDirectory;

/**
 * Finds Ratis' files in a master's log directory. The directory may be a symbolic link or a mount
 * point, so it can exist without a log and can hold other entries, such as {@code lost+found}.
 */
public final class LogDirectory {
  private LogDirectory() {}

  /** The log directory of a master with this data directory. */
  public static Path in(Path data) {
    return data.resolve("log");
  }

  /** Whether a log was ever created here. Throws if a link to it has no target. */
  public static boolean hasLog(Path directory) {
    checkLink(directory);
    checkLink(group(directory));
    return Files.exists(group(directory));
  }

  static Path group(Path directory) {
    return directory.resolve(RatisOperationLog.GROUP.getUuid().toString());
  }

  /** Where the segments and the vote are. */
  static Path current(Path directory) {
    return group(directory).resolve(RaftStorageDirectory.CURRENT_DIR_NAME);
  }

  /** Where Ratis keeps the members that it was started with, until it has logged any. */
  static Path initialMembers(Path directory) {
    return current(directory).resolve("raft-meta.bootstrap");
  }

  static Path checkpoints(Path directory) {
    return group(directory).resolve(RaftStorageDirectory.STATE_MACHINE_DIR_NAME);
  }

  static boolean isOpenSegment(Path file) {
    return String.valueOf(file.getFileName()).matches("log_inprogress_\\d+");
  }

  /** Where Ratis puts checkpoints while it receives them. */
  static Path staging(Path directory) {
    return group(directory).resolve(RaftStorageDirectory.TMP_DIR_NAME);
  }

  /** The log's directories, segments and checkpoints, following symbolic links. */
  static List<Path> files(Path directory) throws IOException {
    if (!hasLog(directory)) {
      return List.of();
    }
    Path group = group(directory);
    List<Path> used = List.of(current(directory), checkpoints(directory));
    try (Stream<Path> all = Files.walk(group, 2, FileVisitOption.FOLLOW_LINKS)) {
      List<Path> files =
          all.filter(file -> file.equals(group) || used.stream().anyMatch(file::startsWith))
              .sorted()
              .toList();
      files.forEach(LogDirectory::checkLink);
      return files;
    }
  }

  private static void checkLink(Path path) {
    if (Files.notExists(path) && Files.exists(path, LinkOption.NOFOLLOW_LINKS)) {
      throw invalid(
          path + " is a symbolic link to something that does not exist",
          "mount the disk that it points to, or correct the link");
    }
  }
}
