package io.leasefs.client.nio;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.client.LeaseFs;
import java.io.IOError;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.InvalidPathException;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.ProviderMismatchException;
import java.nio.file.WatchEvent;
import java.nio.file.WatchKey;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A path with Unix syntax. A relative path is resolved against the root. Immutable. */
final class ClusterPath implements Path {
  private final ClusterFileSystem fileSystem;
  private final boolean absolute;

  /** None is empty, so the root and the empty path have no names. */
  private final List<String> names;

  private ClusterPath(ClusterFileSystem fileSystem, boolean absolute, List<String> names) {
    this.fileSystem = fileSystem;
    this.absolute = absolute;
    this.names = List.copyOf(names);
  }

  static ClusterPath parse(ClusterFileSystem fileSystem, String text) {
    if (text.indexOf('\0') >= 0) {
      throw new InvalidPathException(text, "a name cannot contain NUL", text.indexOf('\0'));
    }
    List<String> names = Stream.of(text.split("/", -1)).filter(name -> !name.isEmpty()).toList();
    return new ClusterPath(fileSystem, text.startsWith("/"), names);
  }

  static ClusterPath of(Path path) {
    if (Objects.requireNonNull(path) instanceof ClusterPath ours) {
      return ours;
    }
    throw new ProviderMismatchException(path + ": not a LeaseFS path");
  }

  List<String> names() {
    return names;
  }

  LeaseFs client() {
    return fileSystem.client();
  }

  private boolean isEmpty() {
    return !absolute && names.isEmpty();
  }

  private ClusterPath with(boolean fromRoot, List<String> newNames) {
    return new ClusterPath(fileSystem, fromRoot, newNames);
  }

  @Override
  public ClusterFileSystem getFileSystem() {
    return fileSystem;
  }

  @Override
  public boolean isAbsolute() {
    return absolute;
  }

  @Override
  public @Nullable Path getRoot() {
    return absolute ? with(true, List.of()) : null;
  }

  @Override
  public @Nullable Path getFileName() {
    return getNameCount() == 0 ? null : getName(getNameCount() - 1);
  }

  @Override
  public @Nullable Path getParent() {
    return names.size() <= (absolute ? 0 : 1)
        ? null
        : with(absolute, names.subList(0, names.size() - 1));
  }

  /** The empty path counts as one empty name. */
  @Override
  public int getNameCount() {
    return isEmpty() ? 1 : names.size();
  }

  @Override
  public Path getName(int index) {
    return subpath(index, index + 1);
  }

  @Override
  public Path subpath(int begin, int end) {
    if (begin < 0 || end <= begin || end > getNameCount()) {
      throw new IllegalArgumentException(this + ": has no names from " + begin + " to " + end);
    }
    return isEmpty() ? this : with(false, names.subList(begin, end));
  }

  @Override
  public boolean startsWith(Path other) {
    if (other.getFileSystem() != fileSystem) {
      return false;
    }
    ClusterPath prefix = of(other);
    return prefix.isEmpty()
        ? isEmpty()
        : prefix.absolute == absolute && commonNames(prefix) == prefix.names.size();
  }

  @Override
  public boolean endsWith(Path other) {
    if (other.getFileSystem() != fileSystem) {
      return false;
    }
    ClusterPath suffix = of(other);
    if (suffix.absolute || suffix.isEmpty()) {
      return equals(suffix);
    }
    int start = names.size() - suffix.names.size();
    return start >= 0 && names.subList(start, names.size()).equals(suffix.names);
  }

  private int commonNames(ClusterPath other) {
    int count = 0;
    while (count < Math.min(names.size(), other.names.size())
        && names.get(count).equals(other.names.get(count))) {
      count++;
    }
    return count;
  }

  @Override
  public ClusterPath normalize() {
    List<String> kept = new ArrayList<>();
    for (String name : names) {
      boolean up = name.equals("..");
      if (up && !kept.isEmpty() && !kept.get(kept.size() - 1).equals("..")) {
        kept.remove(kept.size() - 1);
      } else if (!name.equals(".") && !(up && absolute)) {
        kept.add(name);
      }
    }
    return with(absolute, kept);
  }

  @Override
  public Path resolve(Path other) {
    ClusterPath child = of(other);
    if (child.absolute) {
      return child;
    }
    List<String> joined = new ArrayList<>(names);
    joined.addAll(child.names);
    return with(absolute, joined);
  }

  @Override
  public Path relativize(Path other) {
    ClusterPath target = of(other);
    checkArgument(
        target.absolute == absolute, "only one of '%s' and '%s' is absolute", this, other);
    if (isEmpty()) {
      return target;
    }
    ClusterPath from = normalize();
    ClusterPath to = target.normalize();
    int common = from.commonNames(to);
    List<String> left = from.names.subList(common, from.names.size());
    checkArgument(!left.contains(".."), "no relative path leads from '%s' to '%s'", this, other);
    List<String> steps = new ArrayList<>(Collections.nCopies(left.size(), ".."));
    steps.addAll(to.names.subList(common, to.names.size()));
    return with(false, steps);
  }

  @Override
  public URI toUri() {
    try {
      return new URI(
          LeaseFsProvider.SCHEME, fileSystem.authority(), toAbsolutePath().toString(), null, null);
    } catch (URISyntaxException invalid) {
      throw new IOError(invalid);
    }
  }

  @Override
  public ClusterPath toAbsolutePath() {
    return absolute ? this : with(true, names);
  }

  @Override
  public Path toRealPath(LinkOption... options) throws IOException {
    return fileSystem.getPath(Lookup.existing(this, Lookup.followsLinks(options)).path().text());
  }

  @Override
  public WatchKey register(
      WatchService watcher, WatchEvent.Kind<?>[] events, WatchEvent.Modifier... modifiers)
      throws IOException {
    return ClusterWatchService.register(this, watcher, events, modifiers);
  }

  @Override
  public int compareTo(Path other) {
    ClusterPath path = (ClusterPath) other;
    int order = fileSystem.authority().compareTo(path.fileSystem.authority());
    return order != 0 ? order : toString().compareTo(path.toString());
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ClusterPath path
        && path.fileSystem == fileSystem
        && path.absolute == absolute
        && path.names.equals(names);
  }

  @Override
  public int hashCode() {
    return 31 * names.hashCode() + Boolean.hashCode(absolute);
  }

  @Override
  public String toString() {
    return (absolute ? "/" : "") + String.join("/", names);
  }
}
