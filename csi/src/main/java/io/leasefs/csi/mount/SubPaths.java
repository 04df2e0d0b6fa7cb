package io.leasefs.csi.mount;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the places at which the kubelet mounts a part of a volume, for a container with subPath.
 *
 * <pre>
 * POD/volumes/kubernetes.io~csi/VOLUME/mount   the target
 * POD/volume-subpaths/VOLUME/CONTAINER/INDEX   a bind mount of a file or directory in it
 * </pre>
 */
final class SubPaths {
  private static final Pattern TARGET =
      Pattern.compile("(.+)/volumes/kubernetes\\.io~csi/([^/]+)/mount");

  private SubPaths() {}

  /** Reads only the kubelet's own directories, and nothing that is mounted in them. */
  static List<Path> of(Path target) throws IOException {
    List<Path> found = new ArrayList<>();
    Matcher parts = TARGET.matcher(target.toString());
    if (parts.matches()) {
      for (Path container : children(Path.of(parts.group(1), "volume-subpaths", parts.group(2)))) {
        found.addAll(children(container));
      }
    }
    return found;
  }

  private static List<Path> children(Path directory) throws IOException {
    try (Stream<Path> entries = Files.list(directory)) {
      return entries.toList();
    } catch (NoSuchFileException | NotDirectoryException none) {
      return List.of();
    }
  }
}
