package io.leasefs.master.state.reads;

import static io.leasefs.common.api.Following.Cursor.NO_DIRECTORY;
import static io.leasefs.common.api.Following.Cursor.SCANNING;
import static io.leasefs.common.error.LeaseFsException.invalid;
import static io.leasefs.master.state.changes.ChangeRecord.NO_LENGTH;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.common.api.Changes;
import io.leasefs.common.api.FileChange;
import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.common.api.FileChange.Kind;
import io.leasefs.common.api.Following;
import io.leasefs.common.api.Following.Cursor;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Loops;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.changes.Ancestors;
import io.leasefs.master.state.changes.ChangeLog;
import io.leasefs.master.state.changes.ChangeRecord;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.changes.ChangeRecord.Shape;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.LostPositions;
import io.leasefs.master.state.inode.Names;
import io.leasefs.master.state.namespace.Namespace;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Builds the next page for a reader that follows a path.
 *
 * <p>A scan sees changes that the reader has yet to be told of. Applying those again is harmless,
 * except for a move, whose result depends on what the reader has at its source. While the reader is
 * <i>unsure</i> of that, a move is therefore reported as a deletion and an arrival from outside.
 */
public final class FeedReads {
  /** A page has up to about a thousand changes. */
  private static final int CHANGE_WORK = PageWork.LIMIT / 1_000;

  /** One of the changes that a record stands for. */
  private record Part(Kind kind, FilePath path, @Nullable FilePath from) {
    /** The parts of one record have rising steps. */
    int step() {
      return switch (kind) {
        case DELETED -> 1;
        case CREATED, MOVED, ATTRIBUTES -> 2;
        case WRITTEN, RESCAN -> 3;
      };
    }
  }

  private final Namespace namespace;
  private final ChangeLog log;
  private final FileAccess access;
  private final Following.Mode mode;
  private final FilePath path;
  private final List<byte[]> names;
  private final List<FileChange> changes = new ArrayList<>();
  private final PageWork work = new PageWork();

  /** The directory that has the path now. */
  private final Inode.@Nullable Directory present;

  // The cursor, which moves as the page grows.
  private final Cursor given;
  private long directory;
  private long position;
  private long step;
  private long unsureUntil;

  public FeedReads(Namespace namespace, FileAccess access, String cluster, Following.Query query) {
    namespace.featureLevel().require(Feature.CHANGE_RECORDS);
    this.namespace = namespace;
    this.log = namespace.changes;
    this.access = access;
    this.mode = query.mode();
    this.path = query.directory();
    this.names = path.names().stream().map(Names::bytes).toList();
    access.checkList(path);
    present = namespace.lookup.tryFind(path) instanceof Inode.Directory found ? found : null;
    if (path.anchor().isPresent() || (present != null && !ChangeLog.isRecorded(present))) {
      throw invalid(path + ": its changes are not recorded", "follow an ordinary directory");
    }
    given = check(query.cursor(), Cursor.hash(cluster), Cursor.hash(path.text()));
    directory = given.directory();
    position = given.position();
    step = given.step();
    unsureUntil = given.unsureUntil();
  }

  private Cursor check(String text, long cluster, long followed) {
    if (text.equals(Following.NOW) || text.equals(Following.SCAN_FIRST)) {
      long start = text.equals(Following.NOW) ? log.lastPosition() : 0;
      return new Cursor(cluster, followed, namespace.lookup.requireDirectory(path).id, start, 0, 0);
    }
    Cursor cursor = Cursor.parse(text);
    if (cursor.cluster() != cluster || cursor.path() != followed) {
      throw invalid(
          path
              + ": the cursor belongs to another "
              + (cursor.cluster() != cluster ? "cluster" : "directory"),
          "begin with a new cursor, and scan the directory");
    }
    return cursor;
  }

  public Following.Page page() {
    boolean caughtUp = mode != Following.Mode.OPEN && read();
    return new Following.Page(changes, cursor(), caughtUp);
  }

  /** Returns whether it has reached the end of the records. */
  private boolean read() {
    unsureUntil = unsureUntil == SCANNING ? log.lastPosition() : unsureUntil;
    LostPositions lost =
        namespace.inodes.get(directory) instanceof Inode.Directory followed
            ? followed.lost
            : LostPositions.NONE;
    if (directory == NO_DIRECTORY
        || !log.continuesFrom(position)
        || (lost.below() > position && !isInPlace())) {
      return restart();
    }
    if (present != null && isInPlace() && lost.attributes() > position) {
      addNow(Kind.ATTRIBUTES, path, directory, Shape.TREE);
    }
    if (present != null && lost.below() > position) {
      return skipLost(present);
    }
    for (ChangeRecord change : log.after(position, Long.MIN_VALUE, Set.of(directory))) {
      if (change.file() == directory && change.kind() != Changes.Kind.ATTRIBUTES) {
        depart();
        return restart();
      }
      if (Loops.any(change.places(), this::isOutOfReach)) {
        return restart();
      }
      report(change);
      if (work.isUsedUp()) {
        return false;
      }
    }
    moveTo(log.lastPosition());
    return isInPlace() || restart();
  }

  private boolean isInPlace() {
    return present != null && present.id == directory;
  }

  // ---------------------------------------------------------------- without records

  /** Brings a reader that can rely on nothing to the present. */
  private boolean restart() {
    boolean known = isInPlace();
    if (!known && directory != NO_DIRECTORY) {
      depart();
    }
    if (present != null && !known) {
      directory = present.id;
      moveTo(0);
      addNow(Kind.CREATED, path, directory, Shape.TREE);
    }
    moveTo(log.lastPosition());
    if (present != null) {
      addNow(Kind.RESCAN, path, directory, Shape.TREE);
    }
    return true;
  }

  private void depart() {
    long departed = directory;
    directory = NO_DIRECTORY;
    addNow(Kind.DELETED, path, departed, Shape.TREE);
  }

  /** Only the last rescan moves the cursor, because they are not in the order of the records. */
  private boolean skipLost(Inode.Directory top) {
    List<Rescans.Rescan> rescans = new Rescans(log, access, top, position).find();
    doubt();
    for (Rescans.Rescan rescan : rescans) {
      if (rescan.equals(rescans.getLast())) {
        moveTo(top.lost.below());
      }
      Shape shape = rescan.subtree() ? Shape.TREE : Shape.EMPTY_DIRECTORY;
      Inode scanned = rescan.directory();
      add(
          new Part(Kind.RESCAN, namespace.lookup.pathOf(scanned), null),
          unstored(top.lost.below(), scanned.id, shape));
    }
    moveTo(top.lost.below());
    return false;
  }

  private void addNow(Kind kind, FilePath at, long file, Shape shape) {
    long order = kind == Kind.ATTRIBUTES ? position : log.lastPosition();
    add(new Part(kind, at, null), unstored(order, file, shape));
  }

  private ChangeRecord unstored(long order, long file, Shape shape) {
    long millis = log.missing.latestMillis();
    return ChangeRecord.plain(order, millis, Changes.Kind.OPEN, file, shape, ChangeLog.NOWHERE);
  }

  // ---------------------------------------------------------------- from records

  /** Whether the followed directory had another path at the time, or was below a closed one. */
  private boolean isOutOfReach(Place place) {
    Ancestors ancestors = place.ancestors();
    int top = ancestors.indexOf(directory);
    work.add(1 + ancestors.size());
    if (top < 0) {
      return false;
    }
    boolean same = ancestors.size() - 1 - top == names.size();
    for (int i = 0; same && i < names.size(); i++) {
      same = Arrays.equals(ancestors.name(top + i), names.get(names.size() - 1 - i));
    }
    return !same || ChangeReads.closedAncestor(namespace, access, ancestors, top) > top;
  }

  private void report(ChangeRecord change) {
    long done = change.position() == position + 1 ? step : 0;
    List<Part> parts = new ArrayList<>(3);
    boolean unsure = done > 0 || unsureUntil == SCANNING || change.position() <= unsureUntil;
    explain(change, unsure, parts);
    parts.removeIf(part -> part.step() <= done);
    for (Part part : parts) {
      moveTo(change.position());
      if (part.step() < parts.getLast().step()) {
        position--;
        step = part.step();
      }
      add(part, change);
    }
    moveTo(change.position());
  }

  private void explain(ChangeRecord change, boolean unsure, List<Part> parts) {
    FilePath at = change.file() == directory && isInPlace() ? path : pathOf(change.place());
    FilePath from = change.origin() == null ? null : pathOf(change.origin());
    boolean exchanged = change.cause() == Cause.EXCHANGE;
    if (from != null && at != null && !unsure && !exchanged) {
      parts.add(new Part(Kind.MOVED, at, from));
      return;
    }
    if (from != null && !exchanged) {
      parts.add(new Part(Kind.DELETED, from, null));
    }
    if (at != null) {
      kindsAtPlace(change).forEach(kind -> parts.add(new Part(kind, at, null)));
    }
  }

  private List<Kind> kindsAtPlace(ChangeRecord change) {
    boolean whole = change.length() != NO_LENGTH;
    return switch (change.kind()) {
      case CREATED, MOVED ->
          whole || change.shape() == Shape.TREE
              ? List.of(Kind.CREATED, whole ? Kind.WRITTEN : Kind.RESCAN)
              : List.of(Kind.CREATED);
      case WRITTEN -> whole ? List.of(Kind.WRITTEN) : List.of();
      case REMOVED ->
          !change.onlyForFeeds() || (mode == Following.Mode.VERSIONS && access.isUnrestricted())
              ? List.of(Kind.DELETED)
              : List.of();
      case ATTRIBUTES ->
          opens(change) ? List.of(Kind.ATTRIBUTES, Kind.RESCAN) : List.of(Kind.ATTRIBUTES);
      case REPLACED, OPEN -> List.of();
    };
  }

  /** Whether new permissions may have let the reader into a directory with entries. */
  private boolean opens(ChangeRecord change) {
    if (change.former() == null
        || change.shape() != Shape.TREE
        || access.permits(change.former(), FileAccess.LIST)) {
      return false;
    }
    Inode now = namespace.inodes.get(change.file());
    doubt();
    return now != null && access.permits(now, FileAccess.LIST);
  }

  /** Null unless the place is below the followed directory, and the reader may see it. */
  private @Nullable FilePath pathOf(Place place) {
    Ancestors ancestors = place.ancestors();
    int top = ancestors.indexOf(directory);
    if (top < 0 || place.name().length == 0) {
      return null;
    }
    int closed = ChangeReads.closedAncestor(namespace, access, ancestors, top);
    if (closed >= 0) {
      if (access.permits(ancestors.attributes(closed), FileAccess.LIST)) {
        doubt(); // It was open at the time, and may be again when the reader comes to a move.
      }
      return null;
    }
    StringBuilder text = new StringBuilder(path.isRoot() ? "" : path.text());
    for (int i = top - 1; i >= -1; i--) {
      String name = new String(i < 0 ? place.name() : ancestors.name(i), UTF_8);
      if (isStaging(name)) {
        return null;
      }
      text.append('/').append(name);
    }
    return new FilePath(text.toString());
  }

  /** What is unfinished there counts as outside, so it is reported when it gets its real name. */
  static boolean isStaging(String name) {
    return name.startsWith(FilePath.S3_STAGING_PREFIX)
        || name.startsWith(FilePath.MIRROR_STAGING_PREFIX);
  }

  // ---------------------------------------------------------------- the page and its cursor

  private void add(Part part, ChangeRecord change) {
    unsureUntil = part.kind == Kind.RESCAN ? SCANNING : unsureUntil;
    boolean hasLength =
        (part.kind == Kind.WRITTEN || part.kind == Kind.MOVED) && change.length() != NO_LENGTH;
    work.add(CHANGE_WORK + 2L * part.path.text().length());
    changes.add(
        new FileChange(
            part.kind,
            part.path,
            Optional.ofNullable(part.from),
            change.directory(),
            change.shape() == Shape.TREE && part.kind != Kind.ATTRIBUTES,
            new FileId(change.file()),
            hasLength ? OptionalLong.of(change.length()) : OptionalLong.empty(),
            Instant.ofEpochMilli(change.millis()),
            cursor(),
            new FileChange.Details(
                change.position(),
                change.shape() == Shape.SYMLINK,
                change.cause(),
                change.version() == 0
                    ? VersionId.NULL
                    : VersionId.of(new FileId(change.version())))));
  }

  private void moveTo(long next) {
    position = next;
    step = 0;
  }

  /** The reader may lack the source of any move that has been made so far. */
  private void doubt() {
    unsureUntil = unsureUntil == SCANNING ? SCANNING : log.lastPosition();
  }

  private String cursor() {
    long unsure = unsureUntil == SCANNING || unsureUntil > position ? unsureUntil : 0;
    return new Cursor(given.cluster(), given.path(), directory, position, step, unsure).text();
  }
}
