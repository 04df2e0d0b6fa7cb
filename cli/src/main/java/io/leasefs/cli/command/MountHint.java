package io.leasefs.cli.command;

import com.google.common.base.CharMatcher;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorSubjects;
import io.leasefs.common.error.LeaseFsException;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Recognizes a path on a local mount that was given in place of a path in the cluster. */
final class MountHint {
  private MountHint() {}

  /**
   * Adds the hint if the failure is about one of the arguments, and that is on a mount.
   *
   * @param typed the arguments that the command takes for paths in the cluster
   * @param directory the base of relative local paths
   */
  static LeaseFsException addTo(LeaseFsException failure, List<String> typed, Path directory) {
    return addTo(failure, typed, directory, LocalMounts::table);
  }

  static LeaseFsException addTo(
      LeaseFsException failure, List<String> typed, Path directory, Supplier<List<String>> mounts) {
    try {
      return typed.stream()
          .filter(path -> isAbout(failure, path))
          .findFirst()
          .flatMap(path -> of(directory.resolve(path).toAbsolutePath(), mounts.get()))
          .map(hint ->
              failure.hinting(
                  failure.code() == ErrorCode.NOT_FOUND && failure.hint() != null
                      ? failure.hint() + "; " + hint
                      : hint))
          .orElse(failure);
    } catch (InvalidPathException notLocal) {
      return failure;
    }
  }

  private static boolean isAbout(LeaseFsException failure, String typed) {
    String path = CharMatcher.is('/').trimTrailingFrom(typed);
    if (ErrorSubjects.path(failure).filter(path::equals).isEmpty()) {
      return false;
    }
    // A URI or CONTEXT:/PATH is not a relative path.
    return typed.startsWith("/")
        ? failure.code() == ErrorCode.NOT_FOUND
        : failure.code() == ErrorCode.INVALID_PATH && !typed.contains(":/");
  }

  /** The table of mounts does not say which directory of the cluster a mount shows. */
  static Optional<String> of(Path local, List<String> mounts) {
    Path path = local.normalize();
    return LocalMounts.pointOf(path, mounts)
        .map(point ->
            "%s is a mount, so give the path in the cluster: /%s, if the root is mounted"
                .formatted(point, point.relativize(path)));
  }
}
