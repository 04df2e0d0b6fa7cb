package io.leasefs.client.delegation;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.security.Identity;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a session knows of its delegated trees. Directories are listed when they are first used.
 * Methods throw a {@link Miss} for what they cannot answer. No I/O and no clock.
 */
final class DelegatedTrees {
  private final Map<FileId, Node> nodes = new HashMap<>();
  private final Map<FilePath, Node> roots = new LinkedHashMap<>();

  /** Empty if every permission is granted. */
  private final Optional<Identity> user;

  /** The nodes whose attributes have been fetched for the running operation. */
  private Set<Node> fetched = Set.of();

  /** How many entries have been added besides the first of each node that is found by id. */
  private int extraNames;

  DelegatedTrees(Optional<Identity> identity) {
    this.user = identity.filter(one -> !one.isSuperuser());
  }

  void beginOperation(Set<Node> fetchedForIt) {
    fetched = fetchedForIt;
  }

  int size() {
    return nodes.size() + extraNames;
  }

  boolean isRestricted() {
    return user.isPresent();
  }

  @Nullable Node known(FileId id) {
    return nodes.get(id);
  }

  boolean contains(Node node) {
    return node.shared
        ? contains(Objects.requireNonNull(node.parent))
        : node.equals(nodes.get(node.id));
  }

  List<Node> rootsWithin(FilePath path) {
    return roots.values().stream().filter(root -> root.path().isWithin(path)).toList();
  }

  @Nullable Node rootAbove(FilePath path) {
    for (Node root : roots.values()) {
      if (path.isWithin(root.path())) {
        return root;
      }
    }
    return null;
  }

  Node addRoot(Caching.Lookup grant) {
    Node root = Node.of(grant);
    if (grant.conditions().contains(Delegating.Condition.UNDER_QUOTA)) {
      root.budget = new Budget();
    }
    nodes.put(root.id, root);
    roots.put(root.path(), root);
    return root;
  }

  /** Returns all nodes of a delegation. */
  List<Node> below(Node root) {
    List<Node> all = new ArrayList<>(List.of(root));
    for (int i = 0; i < all.size(); i++) {
      NavigableMap<String, Node> children = all.get(i).children;
      if (children != null) {
        all.addAll(children.values());
      }
    }
    return all;
  }

  void forget(Node root) {
    below(root).forEach(node -> nodes.remove(node.id, node));
    roots.remove(root.path());
  }

  void listed(Node directory, List<Node> entries) {
    directory.children = Node.noChildren();
    entries.forEach(entry -> link(directory, entry));
  }

  void link(Node directory, Node entry) {
    entry.parent = directory;
    Objects.requireNonNull(directory.children).put(entry.name, entry);
    if (entry.shared || nodes.put(entry.id, entry) != null) {
      extraNames++;
    }
  }

  /** The file's other names are gone. */
  void unshare(Node file) {
    file.shared = false;
    nodes.put(file.id, file);
  }

  /** An entry of a directory, under that name. */
  @Nullable Node child(Node directory, String name, int bits) {
    if (directory.keepsSnapshotsIn(name)) {
      throw Miss.outside();
    }
    Node entry = entries(directory, bits).get(name);
    return entry == null ? null : entry.as(directory, name);
  }

  void unlink(Node entry) {
    Objects.requireNonNull(Objects.requireNonNull(entry.parent).children).remove(entry.name);
    nodes.remove(entry.id);
  }

  /** Finds an inode, by the path at which it was last seen if its directory is not listed yet. */
  Node require(FileId id, FilePath lastPath) {
    Node node = nodes.get(id);
    if (node != null) {
      return node;
    }
    node = rootAbove(lastPath);
    if (node != null) {
      List<String> names = lastPath.names();
      for (int i = node.path().names().size(); node != null && i < names.size(); i++) {
        node = node.isDirectory() ? entries(node, FileMode.READ).get(names.get(i)) : null;
      }
    }
    if (node == null || !node.id.equals(id)) {
      throw Miss.outside();
    }
    return node;
  }

  /** An entry of a directory whose status is current. The entry may be the root of a delegation. */
  Optional<Node> entry(FileStatus directory, String name) {
    Node root = nodes.containsKey(directory.id()) ? null : roots.get(directory.path().child(name));
    return root != null
        ? Optional.of(root)
        : Optional.ofNullable(
            child(require(directory.id(), directory.path()), name, FileMode.READ));
  }

  /** The entries of a directory that the user may search, and access with these bits. */
  NavigableMap<String, Node> entries(Node directory, int bits) {
    if (!directory.isDirectory()
        || !isPlain(directory)
        || !controls(directory, bits | FileMode.EXECUTE)) {
      throw new Miss(Miss.Need.MASTER, directory);
    }
    if (directory.children == null) {
      throw new Miss(Miss.Need.LISTING, directory);
    }
    return directory.children;
  }

  FileStatus status(Node node) {
    requireReachable(node);
    if (!node.current && !fetched.contains(node)) {
      throw new Miss(Miss.Need.STATUS, node);
    }
    return node.status();
  }

  /** Throws unless the master is certain to accept a change of this node by its owner. */
  void requireChangeable(Node node) {
    if (!isPlain(node) || !controls(node, 0)) {
      throw new Miss(Miss.Need.MASTER, node);
    }
  }

  /** What has kept a node from being plain, such as another writer, may have ended. */
  boolean isPlain(Node node) {
    if (!node.plain && !fetched.contains(node)) {
      throw new Miss(Miss.Need.STATUS, node);
    }
    return node.plain;
  }

  /** Whether the node's mode and ACL grant these bits to the user. */
  boolean permits(Node node, int bits) {
    return user.map(me ->
            node.acl.permits(
                node.mode, node.owner, node.group, me.name(), me.groups()::contains, bits))
        .orElse(true);
  }

  /** Ownership makes the sticky bit irrelevant. */
  private boolean controls(Node node, int bits) {
    requireReachable(node);
    return user.map(me -> me.name().equals(node.owner) && permits(node, bits)).orElse(true);
  }

  private void requireReachable(Node node) {
    for (Node above = node.parent; above != null && user.isPresent(); above = above.parent) {
      if (!permits(above, FileMode.EXECUTE)) {
        throw new Miss(Miss.Need.MASTER, node);
      }
    }
  }
}
