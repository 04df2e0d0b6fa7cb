package io.leasefs.master.state.reads;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import com.google.common.primitives.Longs;
import io.leasefs.common.api.KeyVersions;
import io.leasefs.common.api.KeyVersions.Page;
import io.leasefs.common.api.KeyVersions.Query;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.ExactTimes;
import io.leasefs.common.model.FileDetails;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.ObjectVersion;
import io.leasefs.common.model.VersionDetails;
import io.leasefs.common.model.VersionId;
import io.leasefs.common.model.Versioning;
import io.leasefs.common.model.Xattrs;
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
import java.util.OptionalLong;

/**
 * Builds one page of the versions in a bucket that a caller may see.
 *
 * <p>A cursor has the position of the last item that was shown, and the ordinal of the last entry
 * that was visited. So it names no hidden key, and stays valid if either is deleted.
 */
public final class KeyVersionReads {
  /** Work is counted in bytes of the reply, and so is what is visited but not returned. */
  private static final int PAGE_WORK = 512 << 10;

  private static final int ITEM_WORK = 200;
  private static final int VISIT_WORK = 50;

  /** Stands for the ordinal of a key's live file or implied marker. */
  private static final long HEAD = Long.MAX_VALUE - 1;

  private final Namespace namespace;
  private final KeptEntries kept;
  private final FileReads files;
  private final FileAccess access;
  private final List<ObjectVersion> versions = new ArrayList<>();
  private final List<String> prefixes = new ArrayList<>();
  private long work;

  public KeyVersionReads(Namespace namespace, FileReads files, FileAccess access) {
    this.namespace = namespace;
    this.kept = namespace.trash().kept;
    this.files = files;
    this.access = access;
  }

  public Page page(Query query) {
    FilePath path = TrashAccess.checkNamed(query.path());
    access.check(path, 0);
    if (query.find()) {
      VersionedKey key = namespace.versions().key(path);
      return Page.of(
          Optional.ofNullable(key.find(query.version(), access)).map(one -> describe(key, one)));
    }
    Inode.Directory bucket = namespace.lookup.requireDirectory(path);
    if (bucket.parent != namespace.lookup.root()) {
      throw BucketTable.notABucket(path);
    }
    Optional<String> next = list(query, path + "/", checkListable(bucket, query));
    return new Page(versions, prefixes, next);
  }

  /** Checks the directory of the prefix as an ordinary listing does, and returns its depth. */
  private int checkListable(Inode.Directory bucket, Query query) {
    List<String> names = Splitter.on('/').splitToList(query.keyPrefix());
    Inode at = bucket;
    for (int i = 0; at instanceof Inode.Directory; i++) {
      boolean last = i == names.size() - 1;
      if (!access.permits(at, last ? FileAccess.LIST : FileMode.EXECUTE)) {
        throw access.denied(query.path(), "may not list " + access.describe(at));
      }
      at = last ? null : Inode.listedChild(at, names.get(i));
    }
    return names.size();
  }

  private Optional<String> list(Query query, String base, int depth) {
    String prefix = base + query.keyPrefix();
    int limit = Math.clamp(query.limit(), 1, KeyVersions.MAX_PAGE);
    Cursor start = query.cursor().isEmpty() ? start(query, base) : Cursor.parse(query.cursor());
    Position shown = start.shown;
    Position at = later(shown, Position.before(prefix));
    long visited = start.visited;
    Trash.Entry skipped = kept.withOrdinal(visited);
    at = skipped == null ? at : later(at, Position.of(skipped));
    VersionedKey key = null;
    while (true) {
      Trash.Entry entry = kept.after(at);
      if (entry == null || !entry.path().text().startsWith(prefix)) {
        return Optional.empty();
      }
      if (work >= PAGE_WORK) {
        return Optional.of(new Cursor(shown, visited).text());
      }
      String path = entry.path().text();
      work += VISIT_WORK + path.length();
      int cut = query.delimiter().isEmpty() ? -1 : path.indexOf(query.delimiter(), prefix.length());
      String common = cut < 0 ? null : path.substring(0, cut + query.delimiter().length());
      if (common != null && shown.path().startsWith(common)) {
        at = Position.afterAll(common);
        continue;
      }
      int named =
          common == null ? Integer.MAX_VALUE : slashes(common.substring(0, common.length() - 1));
      if (!access.maySee(entry) || !access.mayListAbove(entry, depth, named)) {
        at = Position.of(entry);
        visited = entry.ordinal();
        continue;
      }
      if (versions.size() + prefixes.size() == limit) {
        return Optional.of(new Cursor(shown, visited).text());
      }
      if (common != null) {
        prefixes.add(common.substring(base.length()));
        shown = Position.before(common);
        continue;
      }
      key =
          key != null && key.path.equals(entry.path())
              ? key
              : namespace.versions().key(entry.path());
      Position head = new Position(path, HEAD);
      if (shown.compareTo(head) < 0) {
        Version latest = key.find(Optional.empty(), access);
        if (latest != null && (latest.old() == null || latest.id().isImplied())) {
          versions.add(describe(key, latest));
        }
        shown = head;
        continue;
      }
      Version version = key.of(entry);
      if (key.live == null || key.live.named() != version.entry().named()) {
        versions.add(describe(key, version));
      }
      at = Position.of(entry);
      shown = at;
    }
  }

  private static int slashes(String path) {
    return (int) path.chars().filter(unit -> unit == '/').count() - 1;
  }

  private static Position later(Position one, Position other) {
    return one.compareTo(other) < 0 ? other : one;
  }

  private Cursor start(Query query, String base) {
    String path = base + query.afterKey();
    Trash.Entry first = kept.after(Position.before(path));
    if (query.version().isEmpty() || first == null || !first.path().text().equals(path)) {
      return new Cursor(new Position(path, 0), 0);
    }
    VersionedKey key = namespace.versions().key(first.path());
    Version last = key.find(query.version(), access);
    if (last == null) {
      return new Cursor(new Position(path, placeOfDeleted(key, query.version().get(), first)), 0);
    }
    Trash.Entry old = last.id().isImplied() ? null : last.old();
    return new Cursor(new Position(path, old == null ? HEAD : old.ordinal()), 0);
  }

  /**
   * The ordinal below which a listing continues after a version that is gone. File ids grow with
   * the time of creation, so a binary search finds the versions that were created before it.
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
      if (old == null || namespace.lookup.known(old.inode()).named().id <= lastOlder) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    boolean liveIsOlder =
        low > newest.ordinal() && key.live != null && key.live.named().id <= lastOlder;
    return liveIsOlder ? Long.MAX_VALUE : low;
  }

  private record Cursor(Position shown, long visited) {
    static Cursor parse(String text) {
      List<String> parts = Splitter.on(' ').limit(3).splitToList(text);
      Long visited = parts.size() == 3 ? Longs.tryParse(parts.get(0)) : null;
      Long ordinal = parts.size() == 3 ? Longs.tryParse(parts.get(1)) : null;
      if (visited == null || ordinal == null) {
        throw invalid("not a cursor of this listing");
      }
      return new Cursor(new Position(parts.get(2), ordinal), visited);
    }

    String text() {
      return visited + " " + shown.ordinal() + " " + shown.path();
    }
  }

  private ObjectVersion describe(VersionedKey key, Version version) {
    Trash.Entry old = version.old();
    FileStatus status = files.status(key.path, version.entry());
    status =
        old != null && version.id().isImplied()
            ? impliedMarker(status, version, old.deletedMillis())
            : access.withXattrs(status);
    work += ITEM_WORK + status.details().xattrs().sizeBytes() + status.acl().sizeBytes();
    long replaced = old == null || version.latest() ? 0 : replacedMillis(key, old);
    return new ObjectVersion(status, version.id(), version.isMarker(), version.latest(), replaced);
  }

  /** A marker ceased to be the latest when its successor was created. */
  private long replacedMillis(VersionedKey key, Trash.Entry old) {
    Trash.Entry newer = old.isMarker() ? kept.newerThan(old) : null;
    Inode successor = newer != null ? namespace.lookup.known(newer.inode()) : key.live;
    return old.isMarker() && successor != null
        ? Math.max(old.deletedMillis(), successor.createdMillis)
        : old.deletedMillis();
  }

  private static FileStatus impliedMarker(FileStatus below, Version marker, long millis) {
    return new FileStatus(
        below.path(),
        below.id(),
        false,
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
        false,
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
                VersionDetails.NONE,
                0)
            .withVersions(new VersionDetails(marker.id(), ObjectLock.NONE, Versioning.OFF)));
  }
}
