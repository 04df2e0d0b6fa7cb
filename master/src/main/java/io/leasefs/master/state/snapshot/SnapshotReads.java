package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.MasterApi.Usage;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.api.SnapshotApi.DiffPage;
import io.leasefs.common.api.SnapshotApi.SnapshotStatus;
import io.leasefs.common.api.Touch;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.log.Operation.CopyTree;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.mirror.MirrorTable;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.reads.FileReads;
import io.leasefs.master.state.reads.ScheduleReads;
import io.leasefs.master.state.snapshot.table.ScheduleTable;
import io.leasefs.master.state.snapshot.table.SnapshotLocks;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Answers questions about snapshots and copies. It must not be kept beyond a read of the state. */
public final class SnapshotReads {
  private final Namespace namespace;
  private final MirrorTable mirrors;

  public SnapshotReads(Namespace namespace, MirrorTable mirrors) {
    this.namespace = namespace;
    this.mirrors = mirrors;
  }

  /** See {@link SnapshotApi#listSnapshots}. */
  public List<SnapshotStatus> list(
      FileAccess access, FilePath path, boolean recursive, String after, int limit) {
    access.checkListByName(path);
    Inode.Directory top = namespace.lookup.requireDirectory(path);
    Stream<Inode.Directory> holders =
        recursive ? namespace.snapshots.within(top) : Stream.ofNullable(top.snapshotHolder());
    NavigableMap<String, SnapshotStatus> page = new TreeMap<>();
    holders
        .filter(holder -> access.mayFind(top, Objects.requireNonNull(holder.parent)))
        .forEach(holder -> {
          FilePath holderPath = namespace.lookup.pathOf(holder);
          String prefix = holderPath.text() + "/";
          if ((prefix.compareTo(after) < 0 && !after.startsWith(prefix))
              || (page.size() == limit && prefix.compareTo(page.lastKey()) > 0)) {
            return;
          }
          for (Inode snapshot : holder.children) {
            String key = prefix + snapshot.nameText();
            if (key.compareTo(after) > 0) {
              page.put(key, status(holderPath.parent(), snapshot));
            }
            if (page.size() > limit) {
              page.pollLastEntry();
            }
          }
        });
    return List.copyOf(page.values());
  }

  private SnapshotStatus status(FilePath directory, Inode snapshot) {
    Usage usage = namespace.usage(snapshot);
    return new SnapshotStatus(
        directory,
        snapshot.nameText(),
        snapshot.createdMillis,
        usage.files(),
        usage.folders(),
        usage.lengthBytes(),
        usage.storedBytes(),
        namespace.snapshotLocks.leftMillis(snapshot));
  }

  /** See {@link SnapshotApi#diffSnapshots}. */
  public DiffPage diff(
      FileAccess access, FilePath path, String from, Optional<String> to, Optional<String> cursor) {
    access.checkList(path);
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    Inode.Directory before = require(directory, SnapshotApi.path(path, from));
    Inode.Directory after =
        to.map(name -> require(directory, SnapshotApi.path(path, name))).orElse(directory);
    return new TreeDiff(access, path, namespace.shared.sameness(after)).page(before, after, cursor);
  }

  /** See {@link SnapshotApi#compareDirectories}. */
  public DirectoryComparison compare(
      FileAccess access,
      FilePath path,
      String from,
      Optional<String> to,
      String relative,
      String after) {
    access.checkListByName(path);
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    return new DirectoryDiff(
            namespace,
            access,
            requireShared(directory, SnapshotApi.path(path, from)),
            to.map(name -> requireShared(directory, SnapshotApi.path(path, name)))
                .orElse(directory))
        .page(relative, after);
  }

  /** See {@link SnapshotApi#matchDirectories}. */
  public DirectoryComparison match(FileAccess access, SnapshotApi.MatchQuery query) {
    return new PathDiff(
            namespace,
            access,
            requireShared(query.directory(), query.from()),
            requireShared(query.directory(), query.to()))
        .page(query.path(), query.after());
  }

  /** See {@link SnapshotApi#findSharers}. */
  public SnapshotApi.SharerPage sharers(SnapshotApi.SharerQuery query) {
    return new SharerSearch(
            namespace,
            query.from().map(name -> requireShared(query.directory(), name)),
            requireShared(query.directory(), query.to()))
        .page(query);
  }

  private Inode.Directory requireShared(FilePath directory, String name) {
    return requireShared(
        namespace.lookup.requireDirectory(directory), SnapshotApi.path(directory, name));
  }

  private Inode.Directory requireShared(Inode.Directory directory, FilePath path) {
    Inode.Directory snapshot = require(directory, path);
    if (!namespace.shared.contains(snapshot)) {
      throw LeaseFsException.invalid(
          path + ": was taken below feature level 3, so renames since then are not known",
          "use a snapshot from after 'leasefs upgrade finalize'");
    }
    return snapshot;
  }

  static Inode.Directory require(Inode.Directory directory, FilePath path) {
    Inode.Directory holder = directory.snapshotHolder();
    if (holder != null
        && path.parent().name().equals(SnapshotApi.DIRECTORY_NAME)
        && holder.children.get(Names.bytes(path.name())) instanceof Inode.Directory snapshot) {
      return snapshot;
    }
    throw LeaseFsException.at(path.text(), ErrorCode.NOT_FOUND, "no such snapshot");
  }

  /** The status of the directory that holds the snapshots of this one, which listings omit. */
  public Optional<FileStatus> holder(FilePath path) {
    FileReads files = new FileReads(namespace);
    return namespace.lookup.tryFind(path) instanceof Inode.Directory directory
        ? Optional.ofNullable(directory.snapshotHolder())
            .map(holder -> files.status(path.child(SnapshotApi.DIRECTORY_NAME), holder))
        : Optional.empty();
  }

  /** The number of files and directories in the snapshots of a directory and of those below it. */
  public long entriesWithin(FilePath directory) {
    return namespace
        .snapshots
        .within(namespace.lookup.requireDirectory(directory))
        .map(namespace::usage)
        .mapToLong(usage -> usage.files() + usage.folders())
        .sum();
  }

  /** Throws if the log would reject the request for good; otherwise returns its source. */
  public FileId checkCopy(CopyTree copy, FileAccess access) {
    return new FileId(new CopyRules(namespace, mirrors, access, copy).checkRequest().id);
  }

  /** Whether a copy that has passed {@link #checkCopy} needs more than one log entry. */
  public boolean isLarge(CopyTree copy) {
    Inode source = namespace.lookup.require(copy.source());
    Usage usage = namespace.usage(source);
    return shares(copy)
        ? namespace.histories.exceeds(source, copy.slice())
        : usage.files() + usage.folders() + usage.chunks() > copy.slice();
  }

  boolean shares(CopyTree copy) {
    return copy.kind().isSnapshot() && namespace.has(RuleChange.SHARED_SNAPSHOTS);
  }

  /** The chunks that keep a file or tree from being copied. */
  public List<ChunkEntry> unsettledChunks(FileId tree) {
    Inode top = namespace.lookup.find(tree);
    return top == null ? List.of() : unsettledChunks(top);
  }

  List<ChunkEntry> unsettledChunks(Inode top) {
    Stream<ChunkHandle> candidates =
        switch (top) {
          case Inode.File _, Inode.Link _ ->
              namespace.chunks.inUse(new FileId(top.named().id)).stream();
          case Inode.Directory _ ->
              Stream.of(
                      namespace.chunks.unsealed(),
                      namespace.chunks.changing(),
                      namespace.chunks.fixed())
                  .flatMap(Set::stream)
                  .distinct();
        };
    return candidates
        .map(namespace.chunks::get)
        .filter(chunk -> !chunk.isShareable())
        .filter(chunk -> {
          Inode file = namespace.lookup.requireFile(chunk.spec().file());
          return file == top || (file.isListed() && namespace.tree.links.isWithin(file, top));
        })
        .toList();
  }

  /** Whether a client's operation changes this file, or anything in this directory. */
  public boolean changes(List<Touch> touches, FileId tree) {
    return new SnapshotGuard(namespace).changes(touches, tree);
  }

  public boolean isWithin(FileId file, FileId tree) {
    Inode inode = namespace.lookup.find(file);
    Inode top = namespace.lookup.find(tree);
    return inode != null && top != null && namespace.tree.links.isWithin(inode, top);
  }

  public boolean hasStagedCopy() {
    return namespace.snapshots.staged != null;
  }

  public SnapshotLocks locks() {
    return namespace.snapshotLocks;
  }

  /** The number of snapshots in the cluster. */
  public long count() {
    return namespace.snapshots.count();
  }

  public long countOf(String owner) {
    return namespace.snapshots.countOf(owner);
  }

  /** The owner whose share limits a directory's scheduled snapshots, if a user has set them up. */
  public Optional<String> scheduleOwner(FilePath path) {
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    return namespace.schedules.isSetByAdministrator(directory)
        ? Optional.empty()
        : Optional.of(directory.attributes.owner());
  }

  public ScheduleReads scheduleReads() {
    return new ScheduleReads(namespace.lookup, namespace.snapshotLocks, namespace.schedules);
  }

  public ScheduleTable schedules() {
    return namespace.schedules;
  }
}
