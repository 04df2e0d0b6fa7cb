package io.leasefs.cli.namespace;

import com.google.common.base.Splitter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Recognizes a path on a local mount that was given in place of a path in the cluster. */
final class MountHint {
  private MountHint() {}

  static LeaseFsException addTo(LeaseFsException failure, String typed) {
    if (failure.code() != ErrorCode.NOT_FOUND && typed.startsWith("/")) {
      return failure;
    }
    try {
      return of(Path.of(typed).toAbsolutePath(), Files.readAllLines(Path.of("/proc/self/mounts")))
          .map(
              hint ->
                  failure.hinting(
                      typed.startsWith("/") && failure.hint() != null
                          ? failure.hint() + "; " + hint
                          : hint))
          .orElse(failure);
    } catch (IOException | InvalidPathException unknown) {
      return failure;
    }
  }

  /** The table of mounts does not say which directory of the cluster a mount shows. */
  static Optional<String> of(Path local, List<String> mounts) {
    Path path = local.normalize();
    return mounts.stream()
        .map(Splitter.on(' ')::splitToList)
        .filter(fields -> fields.size() > 2 && fields.get(2).equals("fuse.leasefs"))
        .map(fields -> Path.of(fields.get(1).replace("\\040", " ")))
        .filter(path::startsWith)
        .findFirst()
        .map(
            point ->
                "%s is a mount, so give the path in the cluster: /%s, if the root is mounted"
                    .formatted(point, point.relativize(path)));
  }
}
