package io.leasefs.client.nio;

import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.file.AccessMode;
import java.nio.file.NotLinkException;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/** Operations on a single directory entry. */
final class Entries {
  private static final int DIRECTORY_MODE = FileMode.withUmask(0777, FileMode.DEFAULT_UMASK);

  private Entries() {}

  static void createDirectory(ClusterPath path, FileAttribute<?>... attributes) throws IOException {
    int mode = Modes.initial(DIRECTORY_MODE, attributes);
    Lookup.withoutFollowing(path, text -> path.client().mkdir(text, false, mode));
  }

  static void createLink(ClusterPath link, ClusterPath target, FileAttribute<?>... attributes)
      throws IOException {
    if (attributes.length > 0) {
      throw new UnsupportedOperationException("a symbolic link has no initial attributes");
    }
    Lookup.withoutFollowing(link, text -> link.client().createSymlink(text, target.toString()));
  }

  /** As on Linux, a symbolic link is not followed. */
  static void createHardLink(ClusterPath link, ClusterPath existing) throws IOException {
    if (link.getFileSystem() != existing.getFileSystem()) {
      throw Failures.of(link, "a hard link cannot lead to another file system");
    }
    String file = Lookup.notFollowingLink(existing).path().text();
    Lookup.withoutFollowing(link, text -> link.client().createLink(text, file));
  }

  static Path readLink(ClusterPath link) throws IOException {
    Optional<String> target = Lookup.notFollowingLink(link).details().linkTarget();
    return link.getFileSystem()
        .getPath(target.orElseThrow(() -> new NotLinkException(link.toString())));
  }

  static void delete(ClusterPath path) throws IOException {
    Lookup.checkRemovable(path);
    Lookup.withoutFollowing(
        path,
        text -> {
          path.client().delete(text, false, !path.getFileSystem().usesTrash());
          return true;
        });
  }

  static void checkAccess(ClusterPath path, AccessMode... modes) throws IOException {
    int bits = Stream.of(modes).distinct().mapToInt(Entries::bit).sum();
    FileStatus status = Lookup.followingLink(path);
    if (bits != 0) {
      Failures.run(path, () -> path.client().checkAccess(status.path().text(), bits));
    }
  }

  private static int bit(AccessMode mode) {
    return switch (mode) {
      case READ -> FileMode.READ;
      case WRITE -> FileMode.WRITE;
      case EXECUTE -> FileMode.EXECUTE;
    };
  }

  static boolean isSameFile(ClusterPath path, Path other) throws IOException {
    return path.equals(other)
        || (Objects.requireNonNull(other) instanceof ClusterPath second
            && isSameFile(path, Lookup.followingLink(path), second, Lookup.followingLink(second)));
  }

  /** Two file systems can be the same cluster, under different addresses or identities. */
  static boolean isSameFile(
      ClusterPath path, FileStatus status, ClusterPath other, FileStatus otherStatus)
      throws IOException {
    return status.id().equals(otherStatus.id())
        && (path.getFileSystem() == other.getFileSystem()
            || clusterId(path).equals(clusterId(other)));
  }

  private static String clusterId(ClusterPath path) throws IOException {
    return Failures.call(path, () -> path.client().greeting().clusterId());
  }
}
