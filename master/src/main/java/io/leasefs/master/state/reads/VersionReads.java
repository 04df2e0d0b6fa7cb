package io.leasefs.master.state.reads;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.Versions.Item;
import io.leasefs.common.api.Versions.Node;
import io.leasefs.common.api.Versions.Page;
import io.leasefs.common.api.Versions.Query;
import io.leasefs.common.api.Versions.Store;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.TrashAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.trash.FormerAncestors;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds one page of the versions that a caller may see. */
public final class VersionReads {

  private static final int VISIT_WORK = 25;

  private final Namespace namespace;
  private final FileReads files;
  private final FileAccess access;
  private final TrashAccess trash;
  private final List<Item> items = new ArrayList<>();
  private final PageWork work = new PageWork();

  public VersionReads(Namespace namespace, FileReads files, FileAccess access) {
    this.namespace = namespace;
    this.files = files;
    this.access = access;
    this.trash = new TrashAccess(access);
  }

  public Page page(Query query) {
    FilePath path = TrashAccess.checkNamed(query.path());
    Optional<String> next =
        switch (query.listing()) {
          case CURRENT -> current(path);
          case SNAPSHOTS -> snapshots(path, query.cursor());
          case TRASH -> trashAt(path, ordinal(query.cursor()));
          case TRASH_BELOW -> trashBelow(path, ordinal(query.cursor()));
          case CHILDREN -> children(path, query.entry(), query.cursor());
          case NAMES -> names(query.files(), path, query.cursor());
        };
    return new Page(items, next);
  }

  private Optional<String> current(FilePath path) {
    access.check(path, 0);
    add(
        Store.LIVE,
        path,
        namespace.lookup.tryFind(path) == null ? null : namespace.lookup.entryOrNull(path));
    return Optional.empty();
  }

  /** The cursor is the depth of a directory, a slash, and the name of one of its snapshots. */
  private Optional<String> snapshots(FilePath path, String cursor) {
    int slash = cursor.indexOf('/');
    long firstDepth = slash < 0 ? 0 : number(cursor.substring(0, slash));
    List<String> names = path.names();
    Inode at = namespace.lookup.root();
    for (int depth = 0;
        at instanceof Inode.Directory directory && access.permits(directory, FileMode.EXECUTE);
        depth++) {
      Inode.Directory holder = directory.snapshotHolder();
      if (holder != null && depth >= firstDepth && access.permits(holder, FileAccess.LIST)) {
        String after = depth == firstDepth ? cursor.substring(slash + 1) : "";
        for (Inode snapshot : holder.children.above(Names.bytes(after), holder.children.size())) {
          addSnapshot(snapshot, names.subList(depth, names.size()));
          if (work.isUsedUp()) {
            return Optional.of(depth + "/" + snapshot.nameText());
          }
        }
      }
      at = depth < names.size() ? directory.children.get(Names.bytes(names.get(depth))) : null;
    }
    return Optional.empty();
  }

  private void addSnapshot(Inode snapshot, List<String> names) {
    work.add((long) VISIT_WORK * (1 + names.size()));
    FilePath root = namespace.lookup.pathOf(snapshot);
    Inode at = snapshot;
    for (String name : names) {
      if (at instanceof Inode.Directory && !access.permits(at, FileMode.EXECUTE)) {
        return;
      }
      at = Inode.listedChild(at, name);
    }
    FilePath path = at == null || names.isEmpty() ? root : inside(root, names);
    if (path != null) {
      add(
          new Store(
              0,
              root,
              snapshot.createdMillis,
              /* expendable= */ false,
              /* own= */ false,
              /* kept= */ false),
          path,
          at);
    }
  }

  /** Null if the path is too long. */
  private static @Nullable FilePath inside(FilePath root, List<String> names) {
    String text = root + "/" + String.join("/", names);
    return Names.bytes(text).length > FilePath.MAX_PATH_BYTES ? null : new FilePath(text);
  }

  private Optional<String> trashAt(FilePath path, long before) {
    List<Iterable<Trash.Entry>> byPath = new ArrayList<>();
    for (FilePath at = path; !at.isRoot(); at = at.parent()) {
      byPath.add(namespace.trash.at(at, before));
      byPath.add(namespace.trash.kept.at(at, before));
    }
    for (Trash.Entry entry : Trash.newestFirst(byPath)) {
      work.add(VISIT_WORK + path.text().length() - entry.path().text().length());
      Inode inode = trash.find(entry, path);
      if (inode != null || trash.find(entry, entry.path()) != null) {
        add(store(entry), path, inode);
      }
      if (work.isUsedUp()) {
        return Optional.of(Long.toString(entry.ordinal()));
      }
    }
    return Optional.empty();
  }

  /**
   * Reads the trash in the order of its ordinals. A cursor into the index by path would tell the
   * caller about the names of entries that it may not see.
   */
  private Optional<String> trashBelow(FilePath path, long before) {
    String prefix = path.isRoot() ? "/" : path + "/";
    Iterable<Trash.Entry> kept =
        namespace.buckets.overlaps(path) ? namespace.trash.kept.before(before) : List.of();
    for (Trash.Entry entry :
        Trash.newestFirst(List.of(namespace.trash.before(before, Optional.empty()), kept))) {
      work.add(VISIT_WORK);
      Inode inode = entry.path().text().startsWith(prefix) ? trash.find(entry, entry.path()) : null;
      if (inode != null && mayLearnPath(entry, path)) {
        add(store(entry), entry.path(), inode);
      }
      if (work.isUsedUp()) {
        return Optional.of(Long.toString(entry.ordinal()));
      }
    }
    return Optional.empty();
  }

  /** The entry's own name needs no check: a caller who finds it owns it or could list it. */
  private boolean mayLearnPath(Trash.Entry entry, FilePath given) {
    return trash.isOwn(entry)
        || access.mayListAbove(entry, given.names().size(), entry.path().names().size() - 2);
  }

  private Optional<String> children(FilePath path, long entry, String after) {
    if (entry == 0) {
      access.checkList(path);
    }
    Inode inode = entry == 0 ? namespace.lookup.require(path) : trash.require(entry, path);
    if (!(inode instanceof Inode.Directory directory)) {
      throw LeaseFsException.at(path.text(), ErrorCode.NOT_A_DIRECTORY, "is not a directory");
    }
    if (!access.permits(directory, FileAccess.LIST)) {
      throw access.denied(path, "may not list it");
    }
    Iterator<Inode> rest =
        namespace.lookup.list(directory, after, PageWork.LIMIT / PageWork.ITEM + 1).iterator();
    while (rest.hasNext()) {
      Inode child = rest.next();
      add(Store.LIVE, path.child(child.nameText()), child);
      if (work.isUsedUp()) {
        return Optional.of(child.nameText());
      }
    }
    return Optional.empty();
  }

  /** The cursor is the number of files that are done. */
  private Optional<String> names(List<FileId> ids, FilePath given, String cursor) {
    ChangeReads.checkCount(ids);
    for (long next = cursor.isEmpty() ? 0 : number(cursor); next < ids.size(); next++) {
      if (work.isUsedUp()) {
        return Optional.of(Long.toString(next));
      }
      Inode inode = namespace.inodes.get(ids.get((int) next).value());
      if (inode != null && inode == inode.named() && !namespace.shared.isStoredCopy(inode)) {
        namespace.tree.links.entries(inode).forEach(entry -> addName(entry, given));
      }
    }
    return Optional.empty();
  }

  private void addName(Inode entry, FilePath given) {
    Inode top = entry.top();
    Trash.Entry removal = namespace.trash.ofInode(top.id);
    if (removal == null && top != namespace.lookup.root()) {
      return;
    }
    FilePath path = namespace.lookup.pathOf(entry);
    work.add(VISIT_WORK + path.text().length());
    FilePath known = path;
    while (!given.isWithin(known)) {
      known = known.parent();
    }
    if (!mayLearnNames(entry, path.names().size() - known.names().size())
        || (removal != null
            && (trash.find(removal, path) == null || !mayLearnPath(removal, known)))) {
      return;
    }
    FormerAncestors.Entry former = namespace.deleted.formerAncestors.of(entry);
    long parent =
        entry.parent != null ? entry.parent.id : former != null ? former.parent() : Node.NO_PARENT;
    add(removal == null ? Store.LIVE : store(removal), path, entry, parent);
  }

  /** Whether the caller reaches an entry from the top of its tree, and may list its last names. */
  private boolean mayLearnNames(Inode entry, int unknownNames) {
    int left = unknownNames;
    for (Inode at = entry; at.parent != null; at = at.parent, left--) {
      if (!at.isListed()
          || !access.permits(at.parent, left > 0 ? FileAccess.LIST : FileMode.EXECUTE)) {
        return false;
      }
    }
    return true;
  }

  private Store store(Trash.Entry entry) {
    return new Store(
        entry.ordinal(),
        entry.path(),
        entry.deletedMillis(),
        entry.expendable(),
        trash.isOwn(entry),
        entry.isKept());
  }

  private void add(Store store, FilePath path, @Nullable Inode entry) {
    add(store, path, entry, Node.NO_PARENT);
  }

  private void add(Store store, FilePath path, @Nullable Inode entry, long parent) {
    work.add(PageWork.ITEM + store.root().text().length() + path.text().length());
    items.add(
        new Item(store, Optional.ofNullable(entry).map(found -> node(store, path, found, parent))));
  }

  private Node node(Store store, FilePath path, Inode entry, long parent) {
    FileStatus status = access.withXattrs(files.status(path, entry));
    work.add(
        status.details().xattrs().sizeBytes() + entry.named().linkTarget().orElse("").length());
    work.add(status.acl().sizeBytes());
    Usage usage = store.own() && path.equals(store.root()) ? namespace.usage(entry) : null;
    return new Node(
        status,
        sinceMillis(entry),
        entry.named() instanceof Inode.File file ? contentKey(file) : 0,
        entry instanceof Inode.Link,
        entry instanceof Inode.Directory directory && directory.snapshotHolder() != null,
        entry instanceof Inode.Directory && namespace.isInUse(entry),
        usage == null ? 0 : usage.lengthBytes(),
        usage == null ? 0 : usage.files() + usage.folders(),
        entry instanceof Inode.Directory && access.permits(entry, FileAccess.LIST)
            ? namespace.evicted.lastRemovedMillisBelow(entry)
            : 0,
        parent,
        store.isTrash() ? guard(path, entry) : Optional.empty());
  }

  /** See {@link Node#guard}. */
  private Optional<FilePath> guard(FilePath path, Inode entry) {
    FormerAncestors.Entry former = namespace.deleted.formerAncestors.of(entry);
    Inode at = namespace.lookup.root();
    int depth = 0;
    for (String name : path.names()) {
      if (former == null || !(at instanceof Inode.Directory directory)) {
        break;
      }
      work.add((long) ++depth * former.restricted().size());
      if (FormerAncestors.keepsOut(directory, former.restricted(), "")
          && former.between(depth, Integer.MAX_VALUE).stream()
              .noneMatch(FormerAncestors::hidesNames)) {
        return Optional.of(namespace.lookup.pathOf(directory));
      }
      at = Inode.listedChild(directory, name);
    }
    return Optional.empty();
  }

  /** Removing one name sets the change time of a file, but makes no new version of it. */
  private long sinceMillis(Inode entry) {
    Inode file = entry.named();
    long since = file.changedMillis;
    if (entry instanceof Inode.Link) {
      for (Inode name : namespace.tree.links.entries(file)) {
        work.add(VISIT_WORK);
        Trash.Entry removal = namespace.trash.ofInode(name.id);
        if (removal != null && removal.deletedMillis() == file.changedMillis) {
          since = Math.min(since, Math.max(file.createdMillis, file.modifiedMillis));
        }
      }
    }
    return Math.max(since, entry.changedMillis);
  }

  /** A shared chunk is copied before it is changed, so equal handles mean equal content. */
  private long contentKey(Inode.File file) {
    work.add(file.chunks.size());
    Hasher hasher = Hashing.murmur3_128().newHasher();
    file.chunks.forEach(chunk -> hasher.putLong(chunk.value()));
    return hasher.hash().asLong();
  }

  private static long ordinal(String cursor) {
    return cursor.isEmpty() ? Long.MAX_VALUE : number(cursor);
  }

  static long number(String cursor) {
    Long number = Longs.tryParse(cursor);
    if (number == null || number < 0) {
      throw invalid("not a cursor of this listing");
    }
    return number;
  }
}
