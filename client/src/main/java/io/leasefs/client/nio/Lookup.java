package io.leasefs.client.nio;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.io.IOException;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * Resolves symbolic links, {@code .} and {@code ..}, which the master does not.
 *
 * <p>A path is first sent as it is, so one without links costs no extra request. Only if the master
 * finds a non-directory among its ancestors is it walked one name at a time. A walk is not atomic.
 */
final class Lookup {
  /** The limit of Linux. */
  private static final int MAX_LINKS = 40;

  /**
   * The result of a lookup.
   *
   * @param path the path for the master, without links among its ancestors
   * @param status empty if nothing exists there
   */
  record Entry(String path, Optional<FileStatus> status) {}

  /** Client calls on a path for the master. */
  interface PathCall<T> {
    T call(String path) throws IOException;
  }

  private Lookup() {}

  static boolean followsLinks(LinkOption... options) {
    return !List.of(options).contains(LinkOption.NOFOLLOW_LINKS);
  }

  /** Like {@link #existing}, for the target if the path is a symbolic link. */
  static FileStatus followingLink(ClusterPath path) throws IOException {
    return existing(path, /* followLast= */ true);
  }

  /** Like {@link #existing}, for the link itself if the path is one. */
  static FileStatus notFollowingLink(ClusterPath path) throws IOException {
    return existing(path, /* followLast= */ false);
  }

  /** Returns the status, or throws {@link NoSuchFileException}. */
  static FileStatus existing(ClusterPath path, boolean followLast) throws IOException {
    return entry(path, followLast)
        .status()
        .orElseThrow(() -> new NoSuchFileException(path.toString()));
  }

  static Entry entry(ClusterPath path, boolean followLast) throws IOException {
    Entry entry = withoutFollowing(path, text -> new Entry(text, path.client().find(text)));
    return followLast && entry.status().filter(FileStatus::isSymlink).isPresent()
        ? walk(path, true)
        : entry;
  }

  /** Makes a call that acts on the last name itself, even if that is a link. It may run twice. */
  static <T> T withoutFollowing(ClusterPath path, PathCall<T> call) throws IOException {
    if (path.names().stream().noneMatch(Lookup::isDots)) {
      try {
        return Failures.call(path, () -> call.call(path.toAbsolutePath().toString()));
      } catch (NoSuchFileException failure) {
        if (!Failures.hasCode(failure, ErrorCode.NOT_A_DIRECTORY)) {
          throw failure;
        }
      }
    }
    String resolved = walk(path, false).path();
    return Failures.call(path, () -> call.call(resolved));
  }

  /** Refuses to remove a directory under the name {@code .} or {@code ..}, as POSIX does. */
  static void checkRemovable(ClusterPath path) throws IOException {
    if (!path.names().isEmpty() && isDots(path.names().get(path.names().size() - 1))) {
      throw Failures.of(path, "'.' and '..' cannot be deleted or moved");
    }
  }

  private static boolean isDots(String name) {
    return name.equals(".") || name.equals("..");
  }

  private static Entry walk(ClusterPath path, boolean followLast) throws IOException {
    return Failures.call(path, () -> walkNames(path, followLast));
  }

  private static Entry walkNames(ClusterPath path, boolean followLast) throws IOException {
    LeaseFs client = path.client();
    Deque<String> names = new ArrayDeque<>(path.names());
    FilePath directory = FilePath.ROOT;
    int links = 0;
    while (!names.isEmpty()) {
      String name = names.removeFirst();
      if (isDots(name)) {
        directory = name.equals("..") ? directory.parent() : directory;
        continue;
      }
      FilePath next = directory.child(name);
      Optional<FileStatus> status = client.find(next.text());
      Optional<String> target = status.flatMap(found -> found.details().linkTarget());
      if (target.isPresent() && (followLast || !names.isEmpty())) {
        if (++links > MAX_LINKS) {
          throw Failures.of(path, "too many levels of symbolic links");
        }
        ClusterPath link = path.getFileSystem().getPath(target.get());
        for (int i = link.names().size() - 1; i >= 0; i--) {
          names.addFirst(link.names().get(i));
        }
        directory = link.isAbsolute() ? FilePath.ROOT : directory;
      } else if (names.isEmpty()) {
        return new Entry(next.text(), status);
      } else if (status.isPresent() && status.get().isDirectory()) {
        directory = next;
      } else {
        throw new NoSuchFileException(
            path.toString(),
            null,
            next + (status.isPresent() ? " is not a directory" : " does not exist"));
      }
    }
    return new Entry(directory.text(), client.find(directory.text()));
  }
}
