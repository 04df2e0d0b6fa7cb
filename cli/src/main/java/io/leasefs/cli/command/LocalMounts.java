package io.leasefs.cli.command;

import com.google.common.base.Splitter;
import io.leasefs.common.api.MountedPath;
import io.leasefs.common.model.FilePath;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Finds out where a local path is in a cluster that this machine has mounted. */
final class LocalMounts {
  private LocalMounts() {}

  /** The lines of the kernel's table of mounts; none on a system that has no such table. */
  static List<String> table() {
    try {
      return Files.readAllLines(Path.of("/proc/self/mounts"));
    } catch (IOException unknown) {
      return List.of();
    }
  }

  /** The innermost LeaseFS mount point at or above an absolute path. It reads no file. */
  static Optional<Path> pointOf(Path path, List<String> table) {
    return table.stream()
        .map(Splitter.on(' ')::splitToList)
        .filter(fields -> fields.size() > 2 && fields.get(2).equals("fuse.leasefs"))
        .map(fields -> Path.of(fields.get(1).replace("\\040", " ")))
        .filter(path::startsWith)
        .max(Comparator.comparingInt(Path::getNameCount));
  }

  /**
   * Asks the mount about the nearest directory that exists, because the path itself may have been
   * removed. Empty if that directory is not on a mount that can tell.
   */
  static Optional<MountedPath> locate(Path local) {
    boolean named = local.getFileName() != null && !local.endsWith(".") && !local.endsWith("..");
    if (!named || !Files.isSymbolicLink(local)) {
      try {
        Path real = local.toRealPath();
        if (pointOf(real, table()).isEmpty()) {
          return Optional.empty();
        }
        if (Files.isDirectory(real)) {
          String attribute = MountedPath.XATTR.replaceFirst("\\.", ":");
          return Optional.of(MountedPath.decode((byte[]) Files.getAttribute(real, attribute)));
        }
      } catch (IOException | IllegalArgumentException missingOrUnreadable) {
        // The directory above it may still tell.
      }
    }
    if (!named) {
      return Optional.empty();
    }
    return locate(Objects.requireNonNull(local.getParent()))
        .map(above ->
            new MountedPath(
                above.clusterId(),
                FilePath.parse(above.path().child(local.getFileName().toString()).text())));
  }
}
