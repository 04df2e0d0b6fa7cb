package io.leasefs.client.history;

import com.google.common.base.Splitter;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Change;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.Changes.Name;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.api.Versions;
import io.leasefs.common.api.Versions.Item;
import io.leasefs.common.api.Versions.Store;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** A namespace with a trash and change records, in which each change takes one millisecond. */
final class FakeMaster {
  private static final VersionDetails VERSIONED =
      new VersionDetails(
          VersionId.NULL,
          ObjectLock.NONE,
          new Versioning(Versioning.State.ENABLED, false, Optional.empty()));

  private final class Inode {
    final FileId id = new FileId(inodes.size());
    final SortedMap<String, Inode> children = new TreeMap<>();
    final boolean directory;
    long created = now;
    long modified = now;
    int mode = 0755;
    boolean tagged;

    /** The time at which its bytes were first written, which is different for all contents. */
    long content = now;

    Inode(boolean directory) {
      this.directory = directory;
      inodes.add(this);
    }
  }

  private record Entry(Store store, Inode inode, Inode parent) {}

  private record Found(Store store, FilePath path, Inode inode, Inode parent) {}

  private record Recorded(Change change, Set<FileId> scope) {}

  /** The states and records that the clients have read. */
  int reads;

  /** The renames that fail, by their source. */
  final Set<String> immovable = new HashSet<>();

  private final List<Inode> inodes = new ArrayList<>();
  private final List<Entry> trash = new ArrayList<>();
  private final List<Recorded> records = new ArrayList<>();
  private long now = 1;
  private long positions;
  private long command = 1;
  private long evictedMillis;
  private boolean versioned;
  private final Inode root = new Inode(/* directory= */ true);

  long now() {
    return now;
  }

  VersionSource source(FilePath path) {
    return new VersionSource(path, this::versions, this::changes);
  }

  /** Runs commands that are separated by semicolons. Each acts like its namesake on a mount. */
  void run(String script) {
    for (String line : Splitter.on(';').trimResults().omitEmptyStrings().split(script)) {
      List<String> words = Splitter.on(' ').splitToList(line);
      FilePath first = new FilePath(words.size() > 1 ? words.get(1) : "/");
      FilePath last = words.size() > 2 ? new FilePath(words.get(2)) : first;
      now++;
      command++;
      switch (words.get(0)) {
        case "mkdir" -> create(first, new Inode(/* directory= */ true));
        case "put" -> put(first);
        case "ln" -> create(last, requireFile(first));
        case "mv" -> move(first, last);
        case "swap" -> exchange(first, last);
        case "rm" -> removeByName(first);
        case "rmtree" -> remove(first, /* expendable= */ false);
        case "purge" -> trash.removeIf(entry -> entry.store.root().equals(first));
        case "expel" -> trash.remove(trash.size() - 1);
        case "overwrite" -> overwrite(first);
        case "edit" -> write(requireFile(first));
        case "chmod" -> edited(Kind.ATTRIBUTES, require(first), Optional.empty());
        case "tag" -> require(first).tagged = true;
        case "share" -> require(first).mode = 0775;
        case "versioning" -> versioned = true;
        case "evict" -> evict();
        default -> throw new IllegalArgumentException(line);
      }
    }
  }

  /** Each path below the top with its content, and with the first other name of the same file. */
  SortedMap<String, String> describe(String top) {
    SortedMap<String, String> tree = new TreeMap<>();
    List<Found> all = live().filter(one -> one.path.isWithin(new FilePath(top))).toList();
    for (Found one : all) {
      Found first = all.stream().filter(other -> other.inode == one.inode).findFirst().get();
      tree.put(
          one.path.text().substring(top.length()),
          one.inode.directory
              ? "directory"
              : one.inode.content + " " + first.path.text().substring(top.length()));
    }
    return tree;
  }

  List<SmallFiles.Outcome> apply(List<SmallFiles.Change> batch) {
    List<SmallFiles.Outcome> outcomes = new ArrayList<>();
    for (SmallFiles.Change change : batch) {
      PathChange.At at = (PathChange.At) change;
      now++;
      try {
        outcomes.add(new SmallFiles.Succeeded(status(at.path(), apply(at.path(), at.change()))));
      } catch (LeaseFsException e) {
        outcomes.add(new SmallFiles.Failed(e.code(), e.toString()));
      }
    }
    return outcomes;
  }

  private Inode apply(FilePath path, PathChange change) {
    if (change instanceof PathChange.Rename rename) {
      check(!immovable.contains(path.text()) && find(rename.target()).isEmpty(), path);
      return move(path, rename.target());
    } else if (change instanceof PathChange.Delete) {
      return remove(path, /* expendable= */ false);
    } else if (change instanceof PathChange.Mkdir mkdir) {
      Inode directory = new Inode(/* directory= */ true);
      directory.mode = mkdir.mode();
      return create(path, directory);
    } else if (change instanceof PathChange.CreateLink link) {
      Optional<FileId> id = link.existing().anchor();
      return create(
          path, id.isPresent() ? inodes.get((int) id.get().value()) : require(link.existing()));
    } else if (change instanceof PathChange.RestoreEntry restore) {
      Entry entry = trash.stream().filter(e -> e.store.entry() == restore.entry()).findAny().get();
      trash.remove(entry);
      return create(path, entry.inode);
    } else if (change instanceof PathChange.CopyVersion copy) {
      Optional<Found> source = at(copy.entry(), copy.source()).findAny();
      check(source.isPresent(), copy.source());
      if (copy.replace()) {
        remove(path, /* expendable= */ false);
      }
      return create(path, copyOf(source.get().inode));
    }
    return require(path);
  }

  private Inode create(FilePath path, Inode inode) {
    Inode parent = require(path.parent());
    check(parent.directory && parent.children.putIfAbsent(path.name(), inode) == null, path);
    record(Kind.CREATED, inode, Optional.empty(), Optional.of(path), 0, Optional.empty());
    return inode;
  }

  private void put(FilePath path) {
    if (find(path).isPresent()) {
      requireFile(path);
      remove(path, /* expendable= */ true);
    }
    create(path, new Inode(/* directory= */ false));
  }

  private Inode move(FilePath from, FilePath to) {
    Inode inode = require(from);
    check(!to.isWithin(from) && require(to.parent()).directory, to);
    if (find(to).isPresent()) {
      check(requireFile(to) != requireFile(from), to);
      remove(to, /* expendable= */ true);
    }
    record(Kind.MOVED, inode, Optional.of(from), Optional.of(to), 0, Optional.empty());
    require(from.parent()).children.remove(from.name());
    require(to.parent()).children.put(to.name(), inode);
    return inode;
  }

  private void exchange(FilePath one, FilePath other) {
    Inode first = require(one);
    Inode second = require(other);
    check(first != second && !one.isWithin(other) && !other.isWithin(one), one);
    record(Kind.MOVED, first, Optional.of(one), Optional.of(other), 0, Optional.empty());
    record(Kind.MOVED, second, Optional.of(other), Optional.of(one), 0, Optional.empty());
    require(one.parent()).children.put(one.name(), second);
    require(other.parent()).children.put(other.name(), first);
  }

  private void removeByName(FilePath path) {
    List.copyOf(require(path).children.keySet()).forEach(name -> removeByName(path.child(name)));
    remove(path, /* expendable= */ true);
  }

  private Inode remove(FilePath path, boolean expendable) {
    Inode inode = require(path);
    long entry = toTrash(path, inode, expendable);
    record(Kind.REMOVED, inode, Optional.of(path), Optional.empty(), entry, Optional.empty());
    require(path.parent()).children.remove(path.name());
    return inode;
  }

  private long toTrash(FilePath path, Inode inode, boolean expendable) {
    Store store = new Store(++positions, path, now, expendable, true, /* kept= */ false);
    trash.add(new Entry(store, inode, require(path.parent())));
    return store.entry();
  }

  private void overwrite(FilePath path) {
    Inode file = requireFile(path);
    Inode former = copyOf(file);
    former.created = file.modified;
    toTrash(path, former, /* expendable= */ true);
    edited(Kind.REPLACED, file, Optional.of(former.id));
    write(file);
  }

  private Inode copyOf(Inode inode) {
    Inode copy = new Inode(inode.directory);
    copy.content = inode.content;
    copy.modified = inode.modified;
    return copy;
  }

  private void write(Inode file) {
    file.content = now;
    file.modified = now;
    edited(Kind.WRITTEN, file, Optional.empty());
  }

  private void edited(Kind kind, Inode inode, Optional<FileId> former) {
    for (Found name : live().filter(one -> one.inode == inode).toList()) {
      record(kind, inode, Optional.empty(), Optional.of(name.path), 0, former);
    }
  }

  private void evict() {
    records.clear();
    evictedMillis = now;
  }

  private void record(
      Kind kind,
      Inode inode,
      Optional<FilePath> from,
      Optional<FilePath> to,
      long entry,
      Optional<FileId> former) {
    Set<FileId> scope = new HashSet<>(Set.of(inode.id));
    for (FilePath place : Stream.concat(from.stream(), to.stream()).toList()) {
      for (FilePath at = place; !at.isRoot(); at = at.parent()) {
        scope.add(require(at.parent()).id);
      }
    }
    Change change =
        new Change(
            ++positions,
            now,
            kind,
            inode.id,
            inode.directory,
            from.map(this::name),
            to.map(this::name),
            entry,
            former,
            command,
            /* partial= */ false,
            kind == Kind.REMOVED && !inode.tagged ? Step.access(status(FilePath.ROOT, inode)) : "");
    records.add(new Recorded(change, scope));
  }

  private Name name(FilePath path) {
    return new Name(require(path.parent()).id, path.name());
  }

  private Changes.Page changes(Changes.Query query) {
    List<Change> found =
        records.stream()
            .filter(one -> matches(query, one))
            .map(Recorded::change)
            .filter(change -> change.millis() > query.sinceMillis())
            .filter(change -> query.command() == 0 || query.command() == change.command())
            .toList();
    reads += found.size();
    List<FileId> incomplete = evictedMillis > query.sinceMillis() ? query.ids() : List.of();
    return new Changes.Page(found, List.of(), incomplete, Optional.empty());
  }

  private static boolean matches(Changes.Query query, Recorded one) {
    return query.name().isEmpty()
        ? !Collections.disjoint(query.ids(), one.scope)
        : Stream.concat(one.change.from().stream(), one.change.to().stream())
            .anyMatch(new Name(query.ids().get(0), query.name())::equals);
  }

  private Versions.Page versions(Versions.Query query) {
    FilePath path = query.path();
    Stream<Found> found =
        switch (query.listing()) {
          case CURRENT -> at(0, path);
          case SNAPSHOTS -> Stream.empty();
          case TRASH -> all().filter(one -> one.store.isTrash() && one.path.equals(path));
          case TRASH_BELOW ->
              all()
                  .filter(one -> one.store.isTrash() && one.path.equals(one.store.root()))
                  .filter(one -> one.path.isWithin(path) && !one.path.equals(path));
          case CHILDREN ->
              all()
                  .filter(one -> one.store.entry() == query.entry() && !one.path.isRoot())
                  .filter(one -> one.path.parent().equals(path));
          case NAMES -> all().filter(one -> query.files().contains(one.inode.id));
        };
    List<Item> items = found.map(one -> new Item(one.store, Optional.of(node(one)))).toList();
    reads += items.size();
    return new Versions.Page(items, Optional.empty());
  }

  private Versions.Node node(Found found) {
    Inode inode = found.inode;
    boolean linked = !inode.directory && all().filter(one -> one.inode == inode).count() > 1;
    return new Versions.Node(
        status(found.path, inode),
        inode.modified,
        inode.content,
        linked,
        /* hasSnapshots= */ false,
        /* hasSettings= */ false,
        inode.directory ? 0 : 1,
        1,
        0,
        inode == root ? -1 : found.parent.id.value(),
        Optional.of(FilePath.ROOT));
  }

  private FileStatus status(FilePath path, Inode inode) {
    return new FileStatus(
        path,
        inode.id,
        inode.directory,
        0,
        1,
        0,
        Durability.REPLICATED,
        inode.mode,
        inode.modified,
        inode.created,
        0,
        inode.children.size(),
        "",
        "",
        /* lengthIncomplete= */ false,
        FileDetails.UNKNOWN.withVersions(versioned ? VERSIONED : VersionDetails.NONE));
  }

  private Stream<Found> at(long entry, FilePath path) {
    return all().filter(one -> one.store.entry() == entry && one.path.equals(path));
  }

  private Stream<Found> all() {
    return Stream.concat(
        live(),
        trash.stream().flatMap(e -> walk(new Found(e.store, e.store.root(), e.inode, e.parent))));
  }

  private Stream<Found> live() {
    return walk(new Found(Store.LIVE, FilePath.ROOT, root, root));
  }

  private static Stream<Found> walk(Found top) {
    List<Found> all = new ArrayList<>(List.of(top));
    for (int i = 0; i < all.size(); i++) {
      Found at = all.get(i);
      for (Map.Entry<String, Inode> child : at.inode.children.entrySet()) {
        all.add(new Found(at.store, at.path.child(child.getKey()), child.getValue(), at.inode));
      }
    }
    return all.stream();
  }

  private Optional<Inode> find(FilePath path) {
    return path.isRoot()
        ? Optional.of(root)
        : find(path.parent()).map(parent -> parent.children.get(path.name()));
  }

  private Inode require(FilePath path) {
    check(find(path).isPresent(), path);
    return find(path).get();
  }

  private Inode requireFile(FilePath path) {
    check(!require(path).directory, path);
    return require(path);
  }

  private static void check(boolean possible, FilePath path) {
    if (!possible) {
      throw LeaseFsException.at(path.text(), ErrorCode.INVALID_ARGUMENT, "is not possible");
    }
  }
}
