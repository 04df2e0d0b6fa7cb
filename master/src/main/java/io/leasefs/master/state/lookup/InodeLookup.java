package io.leasefs.master.state.lookup;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.inode.FileEntry.Place;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.snapshot.history.InodeVersion;
import io.leasefs.master.state.snapshot.history.SharedSnapshots;
import io.leasefs.master.state.snapshot.history.SnapshotIds;
import io.leasefs.master.state.trash.DeletedInodes;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** Finds inodes by path or by id, and tells where an inode is. It changes nothing. */
public final class InodeLookup {
  private final Inode.Directory root;
  private final InodeTree tree;
  private final SharedSnapshots shared;
  private final Trash trash;
  private final DeletedInodes deleted;

  public InodeLookup(
      InodeTree tree,
      SharedSnapshots shared,
      Trash trash,
      DeletedInodes deleted,
      Inode.Directory root) {
    this.tree = tree;
    this.shared = shared;
    this.trash = trash;
    this.deleted = deleted;
    this.root = root;
  }

  public Inode.Directory root() {
    return root;
  }

  public @Nullable Inode find(FileId file) {
    Inode inode = findEntry(file);
    return inode instanceof Inode.Link ? null : inode;
  }

  /** Like {@link #find}, but also finds a hard link by its own id. */
  public @Nullable Inode findEntry(FileId id) {
    return byId(id.value());
  }

  private @Nullable Inode byId(long id) {
    Inode inode = tree.inodes.get(id);
    return inode == null && SnapshotIds.includes(id) ? shared.find(id) : inode;
  }

  public Inode known(long id) {
    Inode inode = byId(id);
    if (inode == null) {
      throw new IllegalStateException("unknown inode " + id);
    }
    return inode;
  }

  public Inode require(FilePath path) {
    return requireEntry(path).named();
  }

  /** Like {@link #require}, but returns a hard link instead of its file. */
  public Inode requireEntry(FilePath path) {
    Inode inode = entryOrNull(path);
    if (inode == null) {
      throw ErrorReason.NO_SUCH_PATH.at(path.text());
    }
    return inode;
  }

  /** The inode at this path, or null. Throws if an ancestor is a file. */
  public @Nullable Inode findOrNull(FilePath path) {
    Inode entry = entryOrNull(path);
    return entry == null ? null : entry.named();
  }

  /** Like {@link #findOrNull}, but never throws. */
  public @Nullable Inode tryFind(FilePath path) {
    try {
      return findOrNull(path);
    } catch (LeaseFsException notADirectory) {
      return null;
    }
  }

  public @Nullable Inode entryOrNull(FilePath requested) {
    FilePath path = canonical(requested);
    if (path.anchor().isPresent()) {
      return deletedFile(path);
    }
    Inode inode = root;
    for (String name : path.names()) {
      if (!(inode instanceof Inode.Directory directory)) {
        throw notADirectory(pathOf(inode));
      }
      inode = directory.children.get(Names.bytes(name));
      if (inode == null) {
        return null;
      }
    }
    return inode;
  }

  /** Replaces the id at the start of a path by the current path of that inode, if it has one. */
  public FilePath canonical(FilePath path) {
    Inode anchor = path.anchor().map(this::find).orElse(null);
    return anchor != null && placeOf(anchor) == Place.VISIBLE
        ? path.withAnchorAt(pathOf(anchor))
        : path;
  }

  /** A file in the trash, or one that is held, can still be named by its id. */
  private @Nullable Inode deletedFile(FilePath byId) {
    return byId.parent().isRoot()
            && find(byId.anchor().orElseThrow()) instanceof Inode.File file
            && placeOf(file) == Place.TRASH
            && !isMarker(file)
        ? file
        : null;
  }

  /** Whether this is a delete marker, which is stored as an empty file. */
  public boolean isMarker(Inode.File file) {
    Trash.Entry entry = file.parent == null ? trash.ofInode(file.id) : null;
    return entry != null && entry.isMarker();
  }

  /** The canonical path of a directory entry, which a deleted inode no longer has. */
  public FilePath entryPath(FilePath requested) {
    FilePath path = canonical(requested);
    if (path.anchor().isPresent()) {
      throw ErrorReason.NO_SUCH_PATH.at(requested.text());
    }
    if (requested.anchor().map(this::find).filter(tree.links::hasSeveralNames).isPresent()) {
      throw LeaseFsException.at(
          requested.text(), ErrorCode.INVALID_ARGUMENT, "has hard links; name one by its path");
    }
    return path;
  }

  public Inode.Directory requireDirectory(FilePath path) {
    if (require(path) instanceof Inode.Directory directory) {
      return directory;
    }
    throw notADirectory(path);
  }

  public Inode.File requireFile(FilePath path) {
    if (require(path) instanceof Inode.File file) {
      return file;
    }
    throw LeaseFsException.at(path.text(), ErrorCode.IS_A_DIRECTORY, "is a directory");
  }

  /** Like {@link #requireFile(FilePath)}, but also refuses a symbolic link. */
  public Inode.File requireRegularFile(FilePath path) {
    Inode.File file = requireFile(path);
    if (file.linkTarget().isPresent()) {
      throw ErrorReason.IS_A_SYMLINK.at(path.text());
    }
    return file;
  }

  public Inode.File requireFile(FileId id) {
    if (find(id) instanceof Inode.File file) {
      return file;
    }
    throw new LeaseFsException(ErrorCode.NOT_FOUND, "file " + id + ": no such file");
  }

  public Place placeOf(Inode inode) {
    InodeVersion version = shared.ofCopy(inode);
    if (version != null) {
      return version.history.isInSnapshot(version) ? Place.VISIBLE : Place.TRASH;
    }
    if (tree.links.isLinked(inode)) {
      Place place = placeOf(mainEntry(inode));
      return place == Place.DELETING && !deleted.holders(inode).isEmpty() ? Place.TRASH : place;
    }
    Inode top = inode.top();
    if (top == root) {
      return Place.VISIBLE;
    }
    return deleted.pendingDeletion.contains(top) ? Place.DELETING : Place.TRASH;
  }

  /** The inode's path, or the path that it had before it was deleted. */
  public FilePath pathOf(Inode inode) {
    Deque<String> names = new ArrayDeque<>();
    Inode top = mainEntry(inode);
    for (Inode.Directory parent = top.parent; parent != null; parent = parent.parent) {
      names.addFirst(top.nameText());
      top = parent;
    }
    if (top != root) {
      Trash.Entry deletion = trash.ofInode(top.id);
      names.addFirst(deletion == null ? top.nameText() : deletion.path().text().substring(1));
    }
    return new FilePath("/" + String.join("/", names));
  }

  /** The entries of an inode that have not been deleted. */
  public List<Inode> visibleEntries(Inode inode) {
    return tree.links.entries(inode).stream().filter(this::isVisible).toList();
  }

  /** The POSIX link count of a file. */
  public int linkCount(Inode file) {
    if (shared.contains(file)) {
      return tree.links.entries(file).size();
    }
    return tree.links.isLinked(file) ? visibleEntries(file).size() : isVisible(file) ? 1 : 0;
  }

  /** The entry that stands for an inode: the oldest visible one, or else one in the trash. */
  public Inode mainEntry(Inode inode) {
    if (!tree.links.isLinked(inode)) {
      return inode;
    }
    Inode best = tree.links.entries(inode).getFirst();
    for (Inode link : tree.links.entries(inode)) {
      Place place = placeOf(link);
      if (place == Place.VISIBLE) {
        return link;
      }
      if (place == Place.TRASH) {
        best = link;
      }
    }
    return best;
  }

  /** Whether the file of this visible entry stays visible without it. */
  public boolean isSpare(Inode entry) {
    return entry instanceof Inode.Link link && linkCount(link.file) > 1;
  }

  public boolean isVisible(Inode inode) {
    return placeOf(inode) == Place.VISIBLE;
  }

  /** Children other than the directories with reserved names. Unfinished puts count. */
  public int unreservedChildren(Inode.Directory directory) {
    int snapshots = directory.snapshotHolder() == null ? 0 : 1;
    boolean putAside =
        directory.id == root.id
            && directory.children.get(Names.bytes(FilePath.PUT_ASIDE.name()))
                instanceof Inode.Directory;
    return directory.children.size() - snapshots - (putAside ? 1 : 0);
  }

  /** The children whose names sort after {@code after}, without unfinished puts and snapshots. */
  public List<Inode> list(Inode.Directory directory, String after, int limit) {
    List<Inode> found = new ArrayList<>();
    byte[] from = Names.bytes(after);
    while (found.size() < limit) {
      List<Inode> page = directory.children.above(from, limit - found.size());
      if (page.isEmpty()) {
        break;
      }
      for (Inode inode : page) {
        if (inode.isListed()) {
          found.add(inode);
        }
      }
      from = page.getLast().name;
    }
    return found;
  }

  /** The position of a new entry, once the missing directories have been created. */
  public record Slot(Inode.Directory existing, List<String> missing, String name) {}

  /** Checks that an entry can be created at this path, in a directory that exists. */
  public Slot slotFor(FilePath requested) {
    return slotFor(requested, /* parents= */ false);
  }

  /** Checks that an entry can be created at this path. */
  public Slot slotFor(FilePath requested, boolean parents) {
    FilePath path = entryPath(requested);
    if (path.isRoot()) {
      throw new LeaseFsException(ErrorCode.ALREADY_EXISTS, "/: exists already");
    }
    List<String> names = path.names();
    Inode.Directory directory = root;
    int at = 0;
    while (at < names.size() - 1) {
      Inode next = directory.children.get(Names.bytes(names.get(at)));
      if (next == null) {
        break;
      }
      if (!(next instanceof Inode.Directory nextDirectory)) {
        throw notADirectory(pathOf(next));
      }
      directory = nextDirectory;
      at++;
    }
    List<String> missing = names.subList(at, names.size() - 1);
    if (!missing.isEmpty() && !parents) {
      throw ErrorReason.NO_PARENT.at(path.text());
    }
    if (missing.isEmpty()) {
      Inode existing = directory.children.get(Names.bytes(path.name()));
      if (existing != null) {
        throw LeaseFsException.at(path.text(), ErrorCode.ALREADY_EXISTS, "exists already");
      }
    }
    return new Slot(directory, List.copyOf(missing), path.name());
  }

  /** The path that a rename gives its source. */
  public FilePath renameTarget(FilePath from, PathChange.Rename rename) {
    return rename.mode() == PathChange.Rename.Mode.INTO_DIRECTORY
            && !from.isRoot()
            && findOrNull(rename.target()) instanceof Inode.Directory
        ? rename.target().child(canonical(from).name())
        : rename.target();
  }

  /** Passes the source and the target of each entry that a rename or an exchange moves. */
  public void forEachMove(FilePath path, PathChange change, BiConsumer<FilePath, FilePath> move) {
    if (change instanceof PathChange.Exchange exchange) {
      move.accept(path, exchange.other());
      move.accept(exchange.other(), path);
    } else if (change instanceof PathChange.Rename rename) {
      FilePath target = rename.target();
      boolean into =
          rename.mode() == PathChange.Rename.Mode.INTO_DIRECTORY
              && findOrNull(target) instanceof Inode.Directory;
      move.accept(path, into ? target.child(canonical(path).name()) : target);
    }
  }

  public static LeaseFsException notADirectory(FilePath path) {
    return LeaseFsException.at(
        path.text(), ErrorCode.NOT_A_DIRECTORY, "is a file, not a directory");
  }
}
