package io.leasefs.simulator.history;

import com.google.common.collect.Sets;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A reader's copy of a directory tree. It applies each change by its path, and takes from the real
 * tree only what a change has told it to fetch. Not thread-safe.
 */
public final class FollowedTree {
  /** The real tree. */
  public interface Source {
    /** Empty if there is no such directory, or if the reader may not list it. */
    Optional<List<FileStatus>> list(FilePath directory);

    /** A value that is equal for equal content. Empty while the file may be written to. */
    Optional<?> content(FileStatus file);
  }

  /** The length of a file that has been reported as created, but not as written. */
  private static final long UNWRITTEN = -1;

  /** An entry of the copy. A null field is fetched at the next comparison. */
  private static final class Node {
    final boolean directory;
    Map<String, Node> entries = new TreeMap<>();
    FileId id;
    @Nullable Long length;
    @Nullable Object content;
    @Nullable List<?> attributes;

    Node(FileId id, boolean directory) {
      this.id = id;
      this.directory = directory;
    }
  }

  private final FilePath root;
  private final Consumer<String> problems;

  /** Has the followed directory as its only entry, under the empty name. */
  private final Node top = new Node(new FileId(0), /* directory= */ true);

  /** Whether a scan may have seen changes that the reader is yet to get. */
  private boolean ahead;

  /**
   * The copy begins as an empty directory.
   *
   * @param problems receives each change that does not follow from the earlier ones
   */
  public FollowedTree(FilePath root, Consumer<String> problems) {
    this.root = root;
    this.problems = problems;
    top.entries.put("", new Node(top.id, /* directory= */ true));
  }

  public void apply(FileChange change, Source source) {
    FilePath path = change.path();
    switch (change.kind()) {
      case CREATED -> {
        Node node = new Node(change.file(), change.directory());
        node.length = UNWRITTEN;
        put(change, node);
      }
      case DELETED -> remove(change, path);
      case MOVED -> remove(change, change.from().orElseThrow()).ifPresent(it -> put(change, it));
      case WRITTEN ->
          subject(change, path)
              .ifPresent(file -> {
                file.length = change.lengthBytes().orElseThrow();
                file.content = null;
              });
      case ATTRIBUTES -> subject(change, path).ifPresent(node -> node.attributes = null);
      case RESCAN -> {
        ahead = true;
        find(path)
            .filter(node -> node.directory)
            .ifPresent(directory -> {
              directory.id = path.equals(root) ? change.file() : directory.id;
              scan(source, path, directory, change.subtree());
            });
      }
    }
  }

  /** Call when a poll that began after the last scan has reached the end of the changes. */
  public void caughtUp() {
    ahead = false;
  }

  private static void scan(Source source, FilePath path, Node directory, boolean subtree) {
    Map<String, Node> former = directory.entries;
    directory.entries = new TreeMap<>();
    for (FileStatus entry : list(source, path).orElse(List.of())) {
      String name = entry.path().name();
      Node node = new Node(entry.id(), entry.isDirectory());
      Node old = former.get(name);
      if (node.directory && subtree) {
        scan(source, path.child(name), node, subtree);
      } else if (node.directory && old != null) {
        node.entries = old.entries;
      }
      directory.entries.put(name, node);
    }
  }

  /** Feeds leave out the names under which gateways and mirrors assemble their files. */
  private static Optional<List<FileStatus>> list(Source source, FilePath directory) {
    return source
        .list(directory)
        .map(entries ->
            entries.stream()
                .filter(entry -> !entry.path().name().startsWith(FilePath.S3_STAGING_PREFIX))
                .filter(entry -> !entry.path().name().startsWith(FilePath.MIRROR_STAGING_PREFIX))
                .toList());
  }

  /** In an exchange of names, the entries arrive without leaving first. */
  private void put(FileChange change, Node node) {
    Optional<Node> parent = parentOf(change.path());
    if (parent.isEmpty()) {
      misfit(change, "its directory does not exist");
    } else if (parent.get().entries.put(nameOf(change.path()), node) != null
        && change.details().cause() != FileChange.Cause.EXCHANGE) {
      misfit(change, "its name is taken");
    }
  }

  private Optional<Node> remove(FileChange change, FilePath path) {
    var _ = subject(change, path);
    return parentOf(path).map(parent -> parent.entries.remove(nameOf(path)));
  }

  private Optional<Node> subject(FileChange change, FilePath path) {
    Optional<Node> node = find(path);
    if (node.filter(one -> one.id.equals(change.file())).isEmpty()) {
      misfit(change, path + " is " + node.map(one -> one.id.toString()).orElse("absent"));
    }
    return node;
  }

  private Optional<Node> find(FilePath path) {
    return parentOf(path).map(parent -> parent.entries.get(nameOf(path)));
  }

  private Optional<Node> parentOf(FilePath path) {
    if (!path.isWithin(root)) {
      problems.accept(path + " is not below " + root);
      return Optional.empty();
    }
    return path.equals(root) ? Optional.of(top) : find(path.parent()).filter(it -> it.directory);
  }

  private String nameOf(FilePath path) {
    return path.equals(root) ? "" : path.name();
  }

  /** A change that a scan has seen already does no harm, unless it is a move. */
  private void misfit(FileChange change, String why) {
    if (!ahead || change.kind() == FileChange.Kind.MOVED) {
      problems.accept(change + " is out of order: " + why);
    }
  }

  /** Describes the first difference from a tree whose changes have all been applied. */
  public Optional<String> differenceFrom(Source source) {
    return difference(source, root, find(root).map(node -> node.entries).orElse(Map.of()));
  }

  private static Optional<String> difference(Source source, FilePath path, Map<String, Node> copy) {
    Optional<List<FileStatus>> listing = list(source, path);
    if (listing.isEmpty()) {
      return Optional.empty();
    }
    Map<String, FileStatus> real = new TreeMap<>();
    listing.get().forEach(entry -> real.put(entry.path().name(), entry));
    for (String name : Sets.union(real.keySet(), copy.keySet())) {
      Node node = copy.get(name);
      FileStatus entry = real.get(name);
      FilePath below = path.child(name);
      if (node == null || entry == null || !node.id.equals(entry.id())) {
        return Optional.of(
            "%s is %s, but the reader has %s"
                .formatted(below, entry, node == null ? "nothing" : node.id));
      }
      Optional<String> difference =
          unreported(source, node, entry)
              .map(what -> "the reader has missed a change of " + below + ": " + what)
              .or(() ->
                  node.directory ? difference(source, below, node.entries) : Optional.empty());
      if (difference.isPresent()) {
        return difference;
      }
    }
    return Optional.empty();
  }

  /** Fetches what is due, and names what else differs. */
  private static Optional<String> unreported(Source source, Node node, FileStatus real) {
    List<?> attributes =
        List.of(
            real.mode(),
            real.owner(),
            real.group(),
            real.acl(),
            real.details().xattrs().filter(name -> !name.startsWith(Changes.CURSOR_PREFIX)));
    if (node.directory != real.isDirectory()) {
      return Optional.of("its kind");
    }
    if (node.attributes != null && !node.attributes.equals(attributes)) {
      return Optional.of("its attributes, from " + node.attributes + " to " + attributes);
    }
    node.attributes = attributes;
    Optional<?> content =
        node.directory || real.isSymlink() ? Optional.empty() : source.content(real);
    if (content.isEmpty()) {
      return Optional.empty();
    }
    if (node.length != null && node.length != real.lengthBytes()) {
      return Optional.of("its length, from " + node.length + " to " + real.lengthBytes());
    }
    if (node.content != null && !node.content.equals(content.get())) {
      return Optional.of("its content");
    }
    node.length = real.lengthBytes();
    node.content = content.get();
    return Optional.empty();
  }
}
