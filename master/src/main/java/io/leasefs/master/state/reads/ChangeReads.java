package io.leasefs.master.state.reads;

import static io.leasefs.common.error.LeaseFsException.invalid;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Iterables;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.changes.Ancestors;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.changes.ChangeRecord;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.changes.ChangeRecord.Shape;
import io.leasefs.master.state.changes.MissingChanges;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds one page of the records that a caller may see.
 *
 * <p>The caller sees a name if it may list each directory from the one that it has asked about down
 * to that name, and search those above. That must hold both for the time of the record and now.
 */
public final class ChangeReads {
  /** After the records, the cursor is one of these and the last id that is done. */
  private static final String OPEN_FILES = "f";

  private static final String OPEN_CHUNKS = "c";

  private static final int VISIT_WORK = 4;
  private static final int NONE = -1;

  private final Namespace namespace;
  private final FileAccess access;
  private final Changes.Query query;
  private final byte[] name;
  private final Set<Long> ids = new HashSet<>();
  private final List<Changes.Change> changes = new ArrayList<>();
  private final Set<FileId> hidden = new LinkedHashSet<>();
  private final PageWork work = new PageWork();

  public ChangeReads(Namespace namespace, FileAccess access, Changes.Query query) {
    checkCount(query.ids());
    this.namespace = namespace;
    this.access = access;
    this.query = query;
    this.name = Names.bytes(query.name());
    query.ids().forEach(id -> ids.add(id.value()));
  }

  static void checkCount(List<FileId> ids) {
    if (ids.size() > Changes.MAX_IDS) {
      throw invalid("a query has at most " + Changes.MAX_IDS + " ids, not " + ids.size());
    }
  }

  public Changes.Page page() {
    String cursor = query.cursor();
    Optional<String> next;
    if (cursor.startsWith(OPEN_CHUNKS)) {
      next = openChunks(VersionReads.number(cursor.substring(1)));
    } else if (cursor.startsWith(OPEN_FILES)) {
      next = openFiles(VersionReads.number(cursor.substring(1)));
    } else {
      next = records(cursor.isEmpty() ? 0 : VersionReads.number(cursor));
    }
    List<FileId> incomplete = query.ids().stream().filter(this::isIncomplete).toList();
    return new Changes.Page(changes, List.copyOf(hidden), incomplete, next);
  }

  private Optional<String> records(long after) {
    for (ChangeRecord change : namespace.changes.after(after, query.sinceMillis(), ids)) {
      work.add(VISIT_WORK);
      if (!change.onlyForFeeds()
          && change.millis() > query.sinceMillis()
          && (query.command() == 0 || query.command() == change.command())) {
        offer(change);
      }
      if (work.isUsedUp()) {
        return Optional.of(Long.toString(change.position()));
      }
    }
    return query.command() == 0 ? openFiles(0) : Optional.empty();
  }

  private Optional<String> openFiles(long after) {
    var files =
        List.of(
            namespace.writers.openFilesAfter(after),
            namespace.changes.unfinished.markedAfter(after));
    long last = after;
    for (long file : Iterables.mergeSorted(files, Long::compare)) {
      if (file != last) {
        offerOpen(namespace.lookup.known(file));
      }
      last = file;
      if (work.isUsedUp()) {
        return Optional.of(OPEN_FILES + file);
      }
    }
    return openChunks(0);
  }

  /** A writer that has vanished has no opening, and only a seal will report its writes. */
  private Optional<String> openChunks(long after) {
    for (ChunkHandle chunk : namespace.chunks.unsealed().tailSet(new ChunkHandle(after), false)) {
      work.add(PageWork.ITEM);
      FileId id = namespace.chunks.get(chunk).spec().file();
      if (namespace.writers.openings(id).isEmpty()
          && !namespace.changes.unfinished.hasMark(id)
          && !namespace.writers.hasFinalTime(id)
          && namespace.inodes.get(id.value()) instanceof Inode.File file) {
        offerOpen(file);
      }
      if (work.isUsedUp()) {
        return Optional.of(OPEN_CHUNKS + chunk.value());
      }
    }
    return Optional.empty();
  }

  private void offerOpen(Inode file) {
    for (Inode entry : namespace.tree.links.entries(file)) {
      work.add(PageWork.ITEM);
      if (ChangeLog.isRecorded(entry)) {
        Place place = namespace.changes.placeOf(entry);
        long never = Long.MAX_VALUE;
        offer(ChangeRecord.plain(never, never, Kind.OPEN, file.id, Shape.FILE, place));
      }
    }
  }

  private void offer(ChangeRecord change) {
    boolean ofFile = name.length == 0 && ids.contains(change.file());
    boolean shown = false;
    for (Place place : change.places()) {
      int asked = askedAncestor(place);
      if (ofFile || asked != NONE) {
        int closed = closedAncestor(place, asked);
        shown |= closed == NONE;
        if (closed != NONE) {
          hidden.add(
              new FileId(
                  asked == NONE ? change.file() : place.ancestors().id(Math.min(closed, asked))));
        }
      }
    }
    if (shown) {
      changes.add(describe(change));
    }
  }

  /** The index of the nearest ancestor by which the query selects this place. */
  private int askedAncestor(Place place) {
    Ancestors ancestors = place.ancestors();
    int count = ancestors.size();
    if (name.length > 0) {
      count = Arrays.equals(name, place.name()) ? Math.min(1, count) : 0;
    }
    work.add(count);
    for (int i = 0; i < count; i++) {
      if (ids.contains(ancestors.id(i))) {
        return i;
      }
    }
    return NONE;
  }

  private int closedAncestor(Place place, int asked) {
    work.add(access.isUnrestricted() ? 0 : (long) VISIT_WORK * place.ancestors().size());
    int listed = name.length > 0 && asked == 0 ? NONE : Math.max(0, asked);
    return closedAncestor(namespace, access, place.ancestors(), listed);
  }

  /**
   * The index of the highest ancestor that keeps a name from the caller, or -1.
   *
   * @param listed the caller must list the ancestors up to this index, and search the others
   */
  static int closedAncestor(
      Namespace namespace, FileAccess access, Ancestors ancestors, int listed) {
    if (access.isUnrestricted() || ancestors.size() == 0) {
      return NONE;
    }
    for (int i = ancestors.size() - 1; i >= 0; i--) {
      int bits = i <= listed ? FileAccess.LIST : FileMode.EXECUTE;
      Inode now = namespace.inodes.get(ancestors.id(i));
      if (!access.permits(ancestors.attributes(i), bits)
          || (now != null && !access.permits(now, bits))) {
        return i;
      }
    }
    // The directory may have been moved below other ones.
    for (Inode at = namespace.inodes.get(ancestors.id(0));
        at != null;
        at = namespace.tree.retained.above(at)) {
      if (!access.permits(at, FileMode.EXECUTE)) {
        return 0;
      }
    }
    return NONE;
  }

  private Changes.Change describe(ChangeRecord change) {
    work.add(PageWork.ITEM);
    boolean removal = change.kind() == Kind.REMOVED;
    InodeAttributes was = removal ? change.former() : null;
    return new Changes.Change(
        change.position(),
        change.millis(),
        change.kind(),
        new FileId(change.file()),
        change.directory(),
        nameOf(removal ? change.place() : change.origin()),
        nameOf(removal ? null : change.place()),
        removal ? change.amount() : 0,
        change.kind() == Kind.REPLACED
            ? Optional.of(new FileId(change.amount()))
            : Optional.empty(),
        change.command(),
        removal && namespace.changes.isPartial(change.command()),
        was == null ? "" : Changes.access(was.mode(), was.owner(), was.group(), was.acl()));
  }

  private Optional<Changes.Name> nameOf(@Nullable Place place) {
    if (place == null
        || place.name().length == 0
        || closedAncestor(place, askedAncestor(place)) != NONE) {
      return Optional.empty();
    }
    work.add(place.name().length);
    return Optional.of(
        new Changes.Name(new FileId(place.ancestors().id(0)), new String(place.name(), UTF_8)));
  }

  private boolean isIncomplete(FileId id) {
    MissingChanges missing = namespace.changes.missing;
    long since = query.sinceMillis();
    Inode inode = namespace.inodes.get(id.value());
    if (!namespace.has(Feature.CHANGE_RECORDS)
        || missing.isEverywhere(since)
        || (inode != null && !ChangeLog.isRecorded(inode))) {
      return true;
    }
    if (inode instanceof Inode.File file) {
      return missing.isOfFile(file.changedMillis, since);
    }
    return name.length == 0
        ? missing.isBelow(id.value(), since)
        : missing.isWithin(id.value(), since);
  }
}
