package io.leasefs.fuse;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Splitter;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.fuse.kernel.Libc;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Optional;

/** The real path of a local directory to mount on. */
public record MountPoint(Path path) {

  /** Fails with what is wrong. A mount whose process has ended may be there. */
  public static MountPoint check(String typed, Path path) throws IOException {
    try {
      MountPoint point = new MountPoint(realPath(path.toAbsolutePath()));
      if (point.isDead()) {
        return point;
      }
      // Stacking a mount on another would hide that one.
      if (point.device().isPresent()) {
        throw new LeaseFsException(
            ErrorCode.ALREADY_EXISTS, typed + ": is mounted already", unmountHint(typed));
      }
      if (!Files.readAttributes(path, BasicFileAttributes.class).isDirectory()) {
        throw new LeaseFsException(
            ErrorCode.NOT_A_DIRECTORY, typed + ": is not a directory", "name a local directory");
      }
      return point;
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

  /** Older C libraries examine the directory itself, which fails if it is a dead mount. */
  private static Path realPath(Path path) throws IOException {
    try {
      return path.toRealPath();
    } catch (FileSystemException failure) {
      Path parent = path.getParent();
      if (parent == null) {
        throw failure;
      }
      return parent.toRealPath().resolve(path.getFileName());
    }
  }

  /** The device of the topmost mount here, if that is one of LeaseFS. It is not accessed. */
  public Optional<String> device() {
    return deviceIn(readTable());
  }

  /** The name that df shows for the topmost mount here, if that is one of LeaseFS. */
  public Optional<String> source() {
    return topmostIn(readTable()).map(fields -> fields.get(fields.indexOf("-") + 2));
  }

  Optional<String> deviceIn(String table) {
    return topmostIn(table).map(fields -> fields.get(2));
  }

  private static String readTable() {
    // Unlike a channel, this stream also works after an interrupt.
    try (InputStream table = new FileInputStream("/proc/self/mountinfo")) {
      return new String(table.readAllBytes(), UTF_8);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }

  /** Line format: id, parent, device, root, mount point, options, any tags, "-", type, source. */
  private Optional<List<String>> topmostIn(String table) {
    String escaped =
        path.toString()
            .replace("\\", "\\134")
            .replace(" ", "\\040")
            .replace("\t", "\\011")
            .replace("\n", "\\012");
    Optional<List<String>> topmost = Optional.empty();
    for (String line : Splitter.on('\n').omitEmptyStrings().split(table)) {
      List<String> fields = Splitter.on(' ').splitToList(line);
      if (fields.get(4).equals(escaped)) {
        topmost = line.contains(" - fuse.leasefs ") ? Optional.of(fields) : Optional.empty();
      }
    }
    return topmost;
  }

  void detachDead() {
    while (isDead()) {
      detach();
    }
  }

  private boolean isDead() {
    return device().isPresent() && Libc.isDisconnected(path);
  }

  /** Unmounts lazily, which sends no request to the mount. */
  public void detach() {
    if (!Libc.detach(path) && !detachAsUser() && device().isPresent()) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION,
          path + ": cannot be unmounted",
          "as root or the user who mounted it, " + unmountHint(path.toString()));
    }
  }

  private boolean detachAsUser() {
    try {
      return new ProcessBuilder("fusermount3", "-uzq", "--", path.toString())
              .start()
              .onExit()
              .join()
              .exitValue()
          == 0;
    } catch (IOException notInstalled) {
      return false;
    }
  }

  private static String unmountHint(String typed) {
    return "unmount it with 'fusermount3 -u " + typed + "'";
  }
}
