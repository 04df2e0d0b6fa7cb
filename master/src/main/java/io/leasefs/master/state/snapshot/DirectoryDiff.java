package io.leasefs.master.state.snapshot;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.DirectoryComparison.Pair;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.api.SnapshotApi;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Children;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.reads.FileReads;
import io.leasefs.master.state.snapshot.history.SharedSnapshots;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiPredicate;
import org.jspecify.annotations.Nullable;

/** Builds one page of {@link SnapshotApi#compareDirectories}. */
sealed class DirectoryDiff permits PathDiff {
  static final int MAX_VISITS = 4096;
  private static final int MAX_BYTES = 512 << 10;

  /** The most that a status takes in a message, besides its path, target and attributes. */
  private static final int STATUS_BYTES = 256;

  /** Comparing this many handles counts as one visit. */
  private static final int CHUNKS_PER_VISIT = 256;

  final SharedSnapshots shared;
  final Inode.Directory fromRoot;
  final Inode.Directory toRoot;
  long visits;

  private final Namespace namespace;
  private final FileReads files;
  private final FileAccess access;
  private final BiPredicate<Inode, Inode> same;
  private long bytes;

  DirectoryDiff(
      Namespace namespace, FileAccess access, Inode.Directory fromRoot, Inode.Directory toRoot) {
    this.namespace = namespace;
    this.shared = namespace.shared;
    this.files = new FileReads(namespace);
    this.access = access;
    this.fromRoot = fromRoot;
    this.toRoot = toRoot;
    this.same = shared.sameness(toRoot);
  }

  DirectoryComparison page(String relative, String after) {
    FilePath path = namespace.lookup.pathOf(toRoot);
    for (String name : new FilePath("/" + relative).names()) {
      path = path.child(name);
    }
    access.checkList(path);
    Inode.Directory directory = namespace.lookup.requireDirectory(path);
    List<Inode> earlier = counterparts(directory, fromRoot);
    if (earlier.isEmpty()) {
      return compare(new Children(), directory.children, after);
    }
    var counterpart = (Inode.Directory) earlier.getFirst();
    if (!mayList(counterpart, fromRoot)) {
      throw access.denied(path, "may not list it in snapshot " + fromRoot.nameText());
    }
    return compare(counterpart.children, directory.children, after);
  }

  /** The names of an entry's counterpart in the other tree. */
  List<Inode> counterparts(Inode entry, Inode.Directory otherRoot) {
    return shared.namesIn(otherRoot, shared.origin(entry));
  }

  /** Whether two entries with one name are known to be equal, with everything below them. */
  boolean isUnchanged(Inode old, Inode now) {
    return same.test(old.named(), now.named());
  }

  private DirectoryComparison compare(Children before, Children after, String cursor) {
    List<Pair> pairs = new ArrayList<>();
    for (var names = new MergedEntries(before, after, Names.bytes(cursor)); names.next(); ) {
      Inode old = names.before();
      Inode now = names.after();
      if (old == null || now == null || !isUnchanged(old, now)) {
        pairs.add(new Pair(names.name(), side(old, toRoot), side(now, fromRoot)));
      }
      if (++visits >= MAX_VISITS || bytes >= MAX_BYTES) {
        return new DirectoryComparison(pairs, Optional.of(names.name()));
      }
    }
    return new DirectoryComparison(pairs, Optional.empty());
  }

  private Optional<Side> side(@Nullable Inode entry, Inode.Directory otherRoot) {
    if (entry == null) {
      return Optional.empty();
    }
    long origin = shared.origin(entry);
    for (Inode other : counterparts(entry, otherRoot)) {
      visits++;
      if (mayList(other.parent, otherRoot)) {
        long common = Math.min(origin, shared.origin(other));
        return Optional.of(
            new Side(status(entry), common, Optional.of(status(other)), sameChunks(entry, other)));
      }
    }
    return Optional.of(new Side(status(entry), origin, Optional.empty(), /* sameChunks= */ false));
  }

  final boolean sameChunks(Inode entry, Inode other) {
    if (entry.named() instanceof Inode.File one && other.named() instanceof Inode.File two) {
      visits += one.chunks.size() / CHUNKS_PER_VISIT;
      return one.chunks.equals(two.chunks);
    }
    return false;
  }

  /** A path is shown only to a caller who could find it in listings. */
  private boolean mayList(@Nullable Inode directory, Inode.Directory root) {
    for (Inode at = directory; at != null && at != root.parent; at = at.parent) {
      if (!access.permits(at, FileAccess.LIST)) {
        return false;
      }
    }
    return true;
  }

  private FileStatus status(Inode entry) {
    FileStatus status = files.status(namespace.lookup.pathOf(entry), entry);
    Inode inode = entry.named();
    bytes += STATUS_BYTES + status.path().text().length() + inode.linkTarget().orElse("").length();
    bytes += status.acl().sizeBytes();
    for (String name : inode.xattrs().names()) {
      bytes += name.length() + inode.xattrs().get(name).orElseThrow().length;
    }
    return inode.xattrs().isEmpty() ? status : access.withXattrs(status);
  }
}
