package io.leasefs.master.state.bucket;

import static com.google.common.base.Preconditions.checkState;

import com.google.common.collect.Iterables;
import com.google.common.graph.Traverser;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Versioning;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.format.VersioningCodec;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeCodec;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.trash.Trash;
import io.leasefs.master.state.upgrade.RuleChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The versioned buckets: top-level directories, which cannot be moved. An entry at or below a name
 * under which a client stages an upload is outside its bucket.
 */
public final class BucketTable {
  private static final List<String> STAGING =
      List.of(FilePath.HIDDEN_PREFIX, FilePath.S3_STAGING_PREFIX);

  private final NavigableMap<Long, Versioning> rows = new TreeMap<>();
  private final CoreTables core;

  public BucketTable(CoreTables core) {
    this.core = core;
  }

  public boolean isEmpty() {
    return rows.isEmpty();
  }

  public Versioning of(Inode.Directory directory) {
    return rows.getOrDefault(directory.id, Versioning.OFF);
  }

  /** The versioned bucket above a live entry or an old version. Any name of a file will do. */
  public Inode.@Nullable Directory bucketOf(Inode entry) {
    if (isEmpty()) {
      return null;
    }
    if (core.tree.links.isLinked(entry) && !core.shared.contains(entry)) {
      return core.tree.links.entries(entry).stream()
          .map(this::bucketOf)
          .filter(Objects::nonNull)
          .findFirst()
          .orElse(null);
    }
    if (entry.parent == null) {
      Trash.Entry old = core.trash.ofInode(entry.id);
      return old != null && old.isKept() ? bucketOf(old.path()) : null;
    }
    for (Inode at = entry; at.parent != null; at = at.parent) {
      if (isOutside(at)) {
        return null;
      }
      if (rows.containsKey(at.parent.id)) {
        return at.parent;
      }
    }
    return null;
  }

  /** The versioned bucket above a path, which need not exist. A bucket is not in itself. */
  public Inode.@Nullable Directory bucketOf(FilePath requested) {
    if (isEmpty()) {
      return null;
    }
    FilePath path = core.lookup.canonical(requested);
    List<String> names = path.names();
    return names.size() < 2 || names.stream().skip(1).anyMatch(BucketTable::isStaging)
        ? null
        : top(path);
  }

  /** Whether the path is a versioned bucket, or is above or below one. */
  public boolean overlaps(FilePath requested) {
    FilePath path = core.lookup.canonical(requested);
    return !isEmpty() && (path.isRoot() || top(path) != null);
  }

  public List<Inode> all() {
    return rows.keySet().stream().map(core.lookup::known).toList();
  }

  /** The ids of the buckets that have object lock. */
  List<Long> withObjectLock() {
    return rows.entrySet().stream()
        .filter(row -> row.getValue().objectLock())
        .map(Map.Entry::getKey)
        .toList();
  }

  public boolean isBucket(Inode inode) {
    return rows.containsKey(inode.id);
  }

  private Inode.@Nullable Directory top(FilePath path) {
    return path.anchor().isEmpty()
            && core.lookup.root().children.get(Names.bytes(path.names().getFirst()))
                instanceof Inode.Directory top
            && isBucket(top)
        ? top
        : null;
  }

  /** Whether an entry, with all that is below it, does not belong to the bucket that it is in. */
  public static boolean isOutside(Inode entry) {
    return entry.holdsSnapshots()
        || (entry.name.length > 0 && entry.name[0] == '.' && isStaging(entry.nameText()));
  }

  /** Visits a tree's directories, but neither its files nor its snapshots. */
  public static Iterable<Inode> directoriesWithin(Inode.Directory top) {
    Traverser<Inode> directories =
        Traverser.forTree(one ->
            Iterables.filter(
                ((Inode.Directory) one).subdirectories(), below -> !below.holdsSnapshots()));
    return directories.depthFirstPreOrder(top);
  }

  private static boolean isStaging(String name) {
    return STAGING.stream().anyMatch(name::startsWith);
  }

  public static LeaseFsException notABucket(FilePath path) {
    return LeaseFsException.at(
        path.text(), ErrorCode.INVALID_ARGUMENT, "is not a bucket, which is a top-level directory");
  }

  /** Returns the bucket. A rejection has changed nothing. */
  public Inode set(FilePath path, PathChange.SetVersioning change, long wallMillis) {
    core.level.require(RuleChange.OBJECT_VERSIONS);
    Inode.Directory bucket = core.lookup.requireDirectory(path);
    if (bucket.parent != core.lookup.root() || isOutside(bucket)) {
      throw notABucket(path);
    }
    Versioning old = of(bucket);
    Versioning next =
        new Versioning(
            change.state().orElse(old.state()),
            old.objectLock() || change.enableLock(),
            change.defaultRetention().orElse(old.defaultRetention()));
    if (next.objectLock() && next.state() != Versioning.State.ENABLED) {
      throw forbidden(path, "a bucket with object lock must have versioning enabled");
    }
    if (!next.objectLock() && next.defaultRetention().isPresent()) {
      throw forbidden(path, "a default retention needs object lock");
    }
    if (next.isOff() && !old.isOff()) {
      throw forbidden(path, "versioning can be suspended, but not turned off");
    }
    if (!next.isOff()) {
      rows.put(bucket.id, next);
      core.inodes.edit(bucket).changedMillis = wallMillis;
    }
    return bucket;
  }

  private static LeaseFsException forbidden(FilePath path, String why) {
    return LeaseFsException.at(
        path.text(), ErrorCode.INVALID_ARGUMENT, ErrorReason.VERSIONING_STATE, why);
  }

  /** Called when an entry leaves its directory. A bucket does so only when it is deleted. */
  public void remove(Inode entry) {
    rows.remove(entry.id);
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(new TreeMap<>(rows).entrySet()),
        (sink, row) -> {
          sink.number(row.getKey());
          VersioningCodec.write(sink, row.getValue());
        });
  }

  public void read(StateSource source) {
    source.repeat(() -> rows.put(source.number(), VersioningCodec.read(source)));
  }

  public void invariant() {
    int kept = 0;
    for (long id : rows.keySet()) {
      Inode.Directory bucket = InodeCodec.directory(core.inodes, id);
      checkState(bucket.parent == core.lookup.root(), "bucket %s is not a top-level directory", id);
      kept += core.trash.kept.countIn(bucket);
    }
    checkState(kept == core.trash.kept.size(), "an old version is not in a versioned bucket");
  }
}
