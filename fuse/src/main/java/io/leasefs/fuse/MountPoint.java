package io.leasefs.fuse;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;

/** Checks a local directory before it is mounted on. */
final class MountPoint {
  private MountPoint() {}

  /** Returns the directory's real path, or fails with what is wrong. */
  static Path check(String typed, Path path) throws IOException {
    try {
      if (!Files.readAttributes(path, BasicFileAttributes.class).isDirectory()) {
        throw new LeaseFsException(
            ErrorCode.NOT_A_DIRECTORY, typed + ": is not a directory", "name a local directory");
      }
      Path real = path.toRealPath();
      if (isMounted(real)) {
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS, typed + ": is mounted already", unmountHint(typed));
      }
      return real;
    } catch (NoSuchFileException missing) {
      throw new LeaseFsException(
          ErrorCode.NOT_FOUND, typed + ": no such local directory", "create it with mkdir");
    } catch (AccessDeniedException denied) {
      throw denied;
    } catch (FileSystemException unusable) {
      throw invalid(
          typed + ": " + unusable.getReason(),
          "if an earlier mount has crashed, " + unmountHint(typed));
    }
  }

  /** Stacking a mount on another would hide that one. Line format: source, directory, type. */
  private static boolean isMounted(Path directory) throws IOException {
    String entry = " " + directory.toString().replace(" ", "\\040") + " fuse.leasefs ";
    return new String(Files.readAllBytes(Path.of("/proc/self/mounts")), UTF_8).contains(entry);
  }

  private static String unmountHint(String typed) {
    return "unmount it with 'fusermount3 -u " + typed + "'";
  }
}
