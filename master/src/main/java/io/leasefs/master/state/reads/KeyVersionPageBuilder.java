package io.leasefs.master.state.reads;

import io.leasefs.common.api.KeyVersions.Page;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.VersionedKey;
import io.leasefs.master.state.removal.VersionedKey.Version;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Describes the versions and common prefixes of one page. */
final class KeyVersionPageBuilder {
  private final Namespace namespace;
  private final FileReads files;
  private final FileAccess access;
  private final PageWork work;
  private final List<ObjectVersion> versions = new ArrayList<>();
  private final List<String> prefixes = new ArrayList<>();

  /** The entries of a key are adjacent, so its path is looked up once. */
  private @Nullable VersionedKey lastKey;

  KeyVersionPageBuilder(Namespace namespace, FileReads files, FileAccess access, PageWork work) {
    this.namespace = namespace;
    this.files = files;
    this.access = access;
    this.work = work;
  }

  int size() {
    return versions.size() + prefixes.size();
  }

  Page build(Optional<String> nextCursor) {
    return new Page(versions, prefixes, nextCursor, Optional.empty(), List.of());
  }

  void addCommonPrefix(String keyPrefix) {
    prefixes.add(keyPrefix);
  }

  /** Adds the key's live file or implied marker, if it has one. */
  void addHead(FilePath path) {
    VersionedKey key = key(path);
    Version latest = key.find(Optional.empty(), access);
    if (latest != null && (latest.old() == null || latest.id().isImplied())) {
      add(key, latest);
    }
  }

  /** Adds an old version or a marker, unless it is another name of the key's live file. */
  void addOld(Trash.Entry entry) {
    VersionedKey key = key(entry.path());
    Version version = key.of(entry);
    if (key.live == null || key.live.named() != version.entry().named()) {
      add(key, version);
    }
  }

  private VersionedKey key(FilePath path) {
    if (lastKey == null || !lastKey.path.equals(path)) {
      lastKey = namespace.versions.key(path);
    }
    return lastKey;
  }

  private void add(VersionedKey key, Version version) {
    versions.add(describe(key, version));
  }

  ObjectVersion describe(VersionedKey key, Version version) {
    Trash.Entry old = version.old();
    FileStatus status = files.status(key.path, version.entry());
    status =
        old != null && version.id().isImplied()
            ? impliedMarker(status, version, old.deletedMillis())
            : access.withXattrs(status);
    work.add(PageWork.ITEM + status.details().xattrs().sizeBytes() + status.acl().sizeBytes());
    long replaced = old == null || version.latest() ? 0 : replacedMillis(key, old);
    return new ObjectVersion(status, version.id(), version.isMarker(), version.latest(), replaced);
  }

  /** A marker ceased to be the latest when its successor was created. */
  private long replacedMillis(VersionedKey key, Trash.Entry old) {
    Trash.Entry newer = old.isMarker() ? namespace.trash.kept.newerThan(old) : null;
    Inode successor = newer != null ? namespace.lookup.known(newer.inode()) : key.live;
    return old.isMarker() && successor != null
        ? Math.max(old.deletedMillis(), successor.createdMillis)
        : old.deletedMillis();
  }

  private static FileStatus impliedMarker(FileStatus below, Version marker, long millis) {
    return new FileStatus(
        below.path(),
        below.id(),
        /* folder= */ false,
        0,
        below.replication(),
        below.chunkBytes(),
        below.durability(),
        0,
        millis,
        millis,
        0,
        0,
        below.owner(),
        below.group(),
        /* lengthIncomplete= */ false,
        new FileDetails(
            millis,
            0,
            Optional.empty(),
            Xattrs.NONE,
            1,
            ExactTimes.NONE,
            OptionalLong.empty(),
            /* xattrsHidden= */ false,
            /* timeSetSinceWrite= */ false,
            Acl.NONE,
            new VersionDetails(marker.id(), ObjectLock.NONE, Versioning.OFF),
            0,
            Optional.empty(),
            /* beingWritten= */ false));
  }
}
