package io.leasefs.master.state.reads;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkReference;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.snapshot.history.InodeVersion;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the names under which a chunk is kept, as one caller sees them from one directory. It must
 * not be kept beyond the read of the state.
 */
public final class ChunkUses {
  /** Why a name keeps its chunks. A shared chunk counts under the first kind that it has. */
  public enum Kind {
    FILE,
    SNAPSHOT,
    TRASH,
    OPEN
  }

  /**
   * One name of a file that contains the chunk.
   *
   * @param row the subdirectory that has the name, or "" for the directory itself; null if the name
   *     is elsewhere or the caller may not list it
   */
  public record Use(Kind kind, @Nullable String row, String owner) {}

  private final Map<FileId, Set<Use>> byFile = new HashMap<>();
  private final Namespace namespace;
  private final FileAccess access;
  private final List<String> directory;

  public ChunkUses(Namespace namespace, FileAccess access, FilePath directory) {
    this.namespace = namespace;
    this.access = access;
    this.directory = directory.names();
  }

  /** Those of the chunk's owner come first. Empty if the chunk only awaits its purge. */
  public List<Use> of(ChunkEntry chunk) {
    List<Use> uses = new ArrayList<>();
    for (ChunkReference reference : namespace.references.of(chunk)) {
      uses.addAll(byFile.computeIfAbsent(reference.file(), this::ofFile));
    }
    return uses;
  }

  private Set<Use> ofFile(FileId id) {
    Inode file = namespace.lookup.known(id.value());
    List<Inode> names = namespace.tree.links.entries(file);
    InodeVersion version = namespace.shared.ofCopy(file);
    if (version != null) {
      // The newest snapshot stands for all that share the copy.
      names = names.subList(0, version.history.isInSnapshot(version) ? version.names().size() : 0);
    }
    Set<Use> uses = new LinkedHashSet<>();
    for (Inode name : names) {
      Kind kind = kindOf(namespace, name);
      if (kind != null) {
        uses.add(use(kind, name));
      }
    }
    if (!namespace.deleted.holders(file).isEmpty()
        && uses.stream().allMatch(use -> use.kind == Kind.TRASH)) {
      uses.add(use(Kind.OPEN, names.getFirst()));
    }
    return uses;
  }

  /** Null if the name is permanently deleted. */
  static @Nullable Kind kindOf(Namespace namespace, Inode name) {
    Inode top = name;
    for (; top.parent != null; top = top.parent) {
      if (top.holdsSnapshots()) {
        return Kind.SNAPSHOT;
      }
    }
    if (top == namespace.lookup.root()) {
      return Kind.FILE;
    }
    return namespace.trash.ofInode(top.id) == null ? null : Kind.TRASH;
  }

  private Use use(Kind kind, Inode name) {
    boolean reachable =
        kind == Kind.FILE
            || kind == Kind.SNAPSHOT
            || access.isUnrestricted()
            || access.mayAccess(name.named(), 0);
    return new Use(kind, reachable ? rowOf(name) : null, name.named().attributes.owner());
  }

  /** A name in a snapshot counts where it was when the snapshot was taken. */
  private @Nullable String rowOf(Inode name) {
    List<String> path = new ArrayList<>();
    // The caller may list this many of the names, counted from the file upwards.
    int listable = Integer.MAX_VALUE;
    for (Inode at = name; at != namespace.lookup.root(); ) {
      Trash.Entry deletion = at.parent == null ? namespace.trash.ofInode(at.id) : null;
      if (deletion != null) {
        if (!access.isUnrestricted() && !access.is(deletion.user())) {
          return null;
        }
        path.addAll(deletion.path().names().reversed());
        break;
      }
      Inode.Directory above = namespace.tree.retained.above(at);
      if (above == null) {
        return access.isUnrestricted() && directory.isEmpty() ? "" : null;
      }
      if (!access.permits(above, FileMode.EXECUTE)) {
        return null;
      }
      if (!at.holdsSnapshots() && !above.holdsSnapshots()) {
        path.add(at.nameText());
      }
      if (!access.permits(above, FileAccess.LIST)) {
        listable = Math.min(listable, path.size() - 1);
      }
      at = above;
    }
    List<String> names = path.reversed();
    int depth = directory.size();
    if (names.size() <= depth
        || !names.subList(0, depth).equals(directory)
        || names.size() - depth > listable) {
      return null;
    }
    return names.size() == depth + 1 ? "" : names.get(depth);
  }
}
