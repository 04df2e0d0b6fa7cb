package io.leasefs.master.state.reads;

import com.google.common.base.Splitter;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Found;
import io.leasefs.common.api.KeyVersions.Page;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.access.TrashAccess;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import io.leasefs.master.state.removal.VersionedKey;
import io.leasefs.master.state.removal.VersionedKey.Version;
import io.leasefs.master.state.trash.KeptEntries;
import io.leasefs.master.state.trash.KeptEntries.Position;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Answers one query for the objects or versions in a bucket that a caller may see. */
public final class KeyVersionReads {

  private final Namespace namespace;
  private final FileReads files;
  private final KeptEntries kept;
  private final FileAccess access;
  private final PageWork work = new PageWork();
  private final KeyVersionPageBuilder page;

  public KeyVersionReads(Namespace namespace, FileReads files, FileAccess access) {
    this.namespace = namespace;
    this.files = files;
    this.kept = namespace.trash.kept;
    this.access = access;
    this.page = new KeyVersionPageBuilder(namespace, files, access, work);
  }

  public Page page(Query query) {
    if (!query.names().isEmpty()) {
      List<Found> found = new ArrayList<>();
      while (found.size() < query.names().size() && !work.isUsedUp()) {
        found.add(find(query.names().get(found.size())));
      }
      return new Page(List.of(), List.of(), Optional.empty(), Optional.empty(), found);
    }
    FilePath path = TrashAccess.checkNamed(query.path());
    access.check(path, 0);
    if (query.find()) {
      VersionedKey key = namespace.versions.key(path);
      return Page.of(
          Optional.ofNullable(key.find(query.version(), access))
              .map(one -> page.describe(key, one)));
    }
    Inode.Directory bucket = namespace.lookup.requireDirectory(path);
    if (bucket.parent != namespace.lookup.root()) {
      throw BucketTable.notABucket(path);
    }
    if (query.listsObjects()) {
      return new ObjectReads(namespace.lookup, files, access, query).page();
    }
    checkListable(bucket, query);
    return list(
        query, query.cursor().isEmpty() ? start(query) : KeyVersionCursor.parse(query.cursor()));
  }

  private Found find(KeyVersions.Name name) {
    FilePath path = TrashAccess.checkNamed(name.path());
    work.add(path.text().length());
    try {
      access.check(path, 0);
    } catch (LeaseFsException denied) {
      work.add(PageWork.ITEM);
      return new Found(Optional.empty(), String.valueOf(denied.getMessage()));
    }
    VersionedKey key = namespace.versions.key(path);
    // This also finds directories, symbolic links and the files of snapshots.
    Inode other =
        name.version().isEmpty() && key.live == null ? namespace.lookup.tryFind(path) : null;
    Version version =
        other != null
            ? new Version(other, null, VersionId.NULL, /* latest= */ true)
            : key.find(name.version(), access);
    return new Found(Optional.ofNullable(version).map(one -> page.describe(key, one)), "");
  }

  private Page list(Query query, KeyVersionCursor start) {
    int limit = Math.clamp(query.limit(), 1, KeyVersions.MAX_PAGE);
    int keyOffset = query.path().text().length() + 1;
    VisibleEntries entries = new VisibleEntries(kept, access, work, query, start);
    Position shown = start.shown();
    // Looking ahead first lets a full page tell whether it is the last one.
    while (entries.hasNext() && page.size() < limit) {
      VisibleEntries.Item item = entries.next();
      switch (item) {
        case VisibleEntries.CommonPrefix(String path) ->
            page.addCommonPrefix(path.substring(keyOffset));
        case VisibleEntries.Head(FilePath key) -> page.addHead(key);
        case VisibleEntries.Old(Trash.Entry entry) -> page.addOld(entry);
      }
      shown = item.position();
    }
    return page.build(
        entries.reachedEnd()
            ? Optional.empty()
            : Optional.of(new KeyVersionCursor(shown, entries.lastHidden()).text()));
  }

  /** Checks the directory of the prefix as an ordinary listing does. */
  private void checkListable(Inode.Directory bucket, Query query) {
    List<String> names = Splitter.on('/').splitToList(query.keyPrefix());
    Inode at = bucket;
    for (int i = 0; at instanceof Inode.Directory; i++) {
      boolean last = i == names.size() - 1;
      if (!access.permits(at, last ? FileAccess.LIST : FileMode.EXECUTE)) {
        throw access.denied(query.path(), "may not list " + access.describe(at));
      }
      at = last ? null : Inode.listedChild(at, names.get(i));
    }
  }

  /** Where a listing without a cursor begins: after a key, or after one of its versions. */
  private KeyVersionCursor start(Query query) {
    String path = query.path() + "/" + query.afterKey();
    Trash.Entry first = kept.after(Position.before(path));
    if (query.version().isEmpty() || first == null || !first.path().text().equals(path)) {
      return KeyVersionCursor.after(path, 0);
    }
    VersionedKey key = namespace.versions.key(first.path());
    Version last = key.find(query.version(), access);
    if (last == null) {
      return KeyVersionCursor.after(path, placeOfDeleted(key, query.version().get(), first));
    }
    Trash.Entry old = last.id().isImplied() ? null : last.old();
    return KeyVersionCursor.after(path, old == null ? KeyVersionCursor.HEAD : old.ordinal());
  }

  /**
   * The ordinal below which a listing continues after a version that is gone. Version numbers grow
   * with the time of creation, so a binary search finds the versions that were created before it.
   */
  private long placeOfDeleted(VersionedKey key, VersionId id, Trash.Entry newest) {
    if (id.isNull() && !access.maySee(newest)) {
      return 0;
    }
    long file = id.file().orElseThrow(KeyVersions::nullVersionIsGone).value();
    long lastOlder = id.isImplied() ? file : file - 1;
    long low = 0;
    long high = newest.ordinal() + 1;
    while (low < high) {
      long middle = high - (high - low) / 2;
      Trash.Entry old = key.newestBelow(middle);
      if (old == null || numberOf(namespace.lookup.known(old.inode())) <= lastOlder) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    boolean liveIsOlder =
        low > newest.ordinal() && key.live != null && numberOf(key.live) <= lastOlder;
    return liveIsOlder ? Long.MAX_VALUE : low;
  }

  private long numberOf(Inode entry) {
    return namespace.versionNumbers.of(entry.named());
  }
}
