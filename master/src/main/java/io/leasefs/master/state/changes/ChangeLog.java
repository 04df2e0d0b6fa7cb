package io.leasefs.master.state.changes;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.leasefs.common.api.Changes;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.api.FileChange.Cause;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.changes.ChangeRecord.Shape;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeAttributes;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.SharedValues;
import io.leasefs.master.state.inode.VersionNumbers;
import io.leasefs.master.state.level.LoggedLevel;
import io.leasefs.master.state.open.WriterTable;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Records when names come and go, and when content and attributes change. The records of a log
 * entry are drafts until its end, so that a group that is undone leaves none.
 *
 * <p>The records of what was removed, moved or replaced have half of the limit to themselves, so a
 * bulk import evicts none of them. Nothing here can fail: at the limit, the oldest records go.
 */
public final class ChangeLog implements InodeTree.NameListener {
  /** The limit until a leader has logged one. Logged entries depend on it. */
  public static final long FIRST_LIMIT_BYTES = 16 << 20;

  /** Further records of one log entry count as evicted. Logged entries depend on it. */
  private static final int MAX_DRAFTS = 50_000;

  private static final ClientId NO_CLIENT = new ClientId(0, 0);

  public static final Place NOWHERE = new Place(Ancestors.NONE, Ancestors.NO_NAME);

  /** The limit, and the bytes that the records would need if both halves were like the fuller. */
  public record Size(long limitBytes, long neededBytes) {}

  /** What follows in the same log entry can still add to a draft. */
  private final class Draft {
    final Kind kind;
    final Inode entry;
    final Shape shape;
    final long millis;
    final Place place;
    final long command = command();
    Cause cause = reason;
    boolean onlyForFeeds;
    @Nullable Place origin;
    @Nullable InodeAttributes former;
    long amount = ChangeRecord.NO_LENGTH;
    long version;

    Draft(Kind kind, Inode entry, long millis, Place place) {
      this.kind = kind;
      this.entry = entry;
      this.shape = Shape.of(entry);
      this.millis = millis;
      this.place = place;
    }

    /** Whether it has removed this name of a directory at this time, for no known cause. */
    boolean removes(Inode directory, byte[] name, long wallMillis) {
      return kind == Kind.REMOVED
          && cause == Cause.ORDINARY
          && millis == wallMillis
          && place.ancestors().indexOf(directory.id) == 0
          && Arrays.equals(place.name(), name);
    }
  }

  public final MissingChanges missing = new MissingChanges();
  public final FormerSeals reopened;
  public final UnfinishedFiles unfinished;

  /** Set by the namespace, whose tables of settings are made after this log. */
  public Predicate<Inode.Directory> hasSettings = _ -> false;

  private final InodeTree tree;
  private final VersionNumbers versionNumbers;
  private final Trash trash;
  private final LoggedLevel level;
  private final ChangeQueue losses = new ChangeQueue();
  private final ChangeQueue others = new ChangeQueue();

  /** Counts the records of removals by their commands. */
  private final Multiset<Long> removals = HashMultiset.create();

  /** Those of these commands that have lost a record of a removal. */
  private final NavigableSet<Long> partialCommands = new TreeSet<>();

  private long limitBytes = FIRST_LIMIT_BYTES;
  private long lastPosition;

  /** Earlier positions are from before recording began, or from before a restored backup. */
  private long firstPosition;

  // The state of the log entry that is being applied.
  private final List<Draft> drafts = new ArrayList<>();
  private ClientId client = NO_CLIENT;
  private long process;
  private OptionalLong leaderMillis = OptionalLong.empty();
  private Cause reason = Cause.ORDINARY;

  /** The position that stands for all changes beyond {@link #MAX_DRAFTS}, once there is one. */
  private long overflowPosition;

  public ChangeLog(
      InodeTree tree,
      ChunkTable chunks,
      WriterTable writers,
      VersionNumbers versionNumbers,
      Trash trash,
      LoggedLevel level) {
    this.unfinished = new UnfinishedFiles(tree, chunks, writers);
    this.versionNumbers = versionNumbers;
    this.reopened = new FormerSeals(chunks, level);
    this.tree = tree;
    this.trash = trash;
    this.level = level;
  }

  // ---------------------------------------------------------------- reading

  public Size size() {
    return new Size(limitBytes, 2 * Math.max(losses.bytes(), others.bytes()));
  }

  public long lastPosition() {
    return lastPosition;
  }

  /** Whether the present state has come from the one at this position. */
  public boolean continuesFrom(long position) {
    return position >= firstPosition && position <= lastPosition;
  }

  /**
   * The records after a position, in order. Most of those up to the time are left out. If there are
   * ids, so are most records that are neither of these files nor below them.
   */
  public Iterable<ChangeRecord> after(long position, long sinceMillis, Set<Long> ids) {
    return Iterables.mergeSorted(
        List.of(losses.after(position, sinceMillis, ids), others.after(position, sinceMillis, ids)),
        Comparator.comparingLong(ChangeRecord::position));
  }

  /** Whether only the later removals of a command still have their records. */
  public boolean isPartial(long command) {
    return partialCommands.contains(command);
  }

  /** False for snapshots, unfinished puts, and all else at or below a name that is not listed. */
  public static boolean isRecorded(Inode entry) {
    Inode at = entry;
    while (at.parent != null && at.isListed()) {
      at = at.parent;
    }
    return at.parent == null;
  }

  /** Where an entry is now. */
  public Place placeOf(Inode entry) {
    return placeOf(entry, others);
  }

  private Place placeOf(Inode entry, ChangeQueue queue) {
    Ancestors likely =
        drafts.isEmpty() ? queue.lastAncestors() : drafts.getLast().place.ancestors();
    Ancestors ancestors = Ancestors.of(tree.retained.above(entry), tree.retained, likely);
    // The permissions of a deleted file's directory may be unknown, so they cannot guard its name.
    return new Place(ancestors, entry.top().id == 0 ? entry.name : Ancestors.NO_NAME);
  }

  // ---------------------------------------------------------------- recording

  /** The rest of the log entry is this client's request. */
  public void begin(ClientId caller) {
    client = caller;
  }

  /** The leader's time for a batch, in which the holder of a delegation may date the changes. */
  public void proposedAt(long wallMillis) {
    leaderMillis = OptionalLong.of(wallMillis);
  }

  /** Makes a change on behalf of one of the client's processes. */
  public <T> T byProcess(long caller, Supplier<T> change) {
    process = caller;
    try {
      return change.get();
    } finally {
      process = 0;
    }
  }

  /** Makes changes that have a special cause. */
  public void because(Cause cause, Runnable change) {
    reason = cause;
    try {
      change.run();
    } finally {
      reason = Cause.ORDINARY;
    }
  }

  @Override
  public void leaving(Inode entry, long wallMillis) {
    draft(Kind.REMOVED, entry, wallMillis, it -> it.former = plainAttributes(entry));
  }

  /** Null unless the entry is a directory that differs from a new one at most in permissions. */
  private @Nullable InodeAttributes plainAttributes(Inode entry) {
    return entry instanceof Inode.Directory directory
            && entry.parent != null
            && entry.attributes.fileDefaults().equals(entry.parent.attributes.fileDefaults())
            && Changes.areOnlyMarks(entry.xattrs())
            && !hasSettings.test(directory)
        ? entry.attributes
        : null;
  }

  /** An entry that has just left another name was moved. In an exchange, two leave at first. */
  @Override
  public void arrived(Inode entry, long wallMillis) {
    if (!isRecorded(entry)) {
      return;
    }
    int index = drafts.size() - (reason == Cause.EXCHANGE ? 2 : 1);
    Draft left = index < 0 ? null : drafts.get(index);
    Place origin =
        left != null
                && left.kind == Kind.REMOVED
                && left.cause == Cause.ORDINARY
                && left.entry == entry
                && left.millis == wallMillis
            ? drafts.remove(index).place
            : null;
    if (lastRemoves(Objects.requireNonNull(entry.parent), entry.name, wallMillis)
        && reason != Cause.EXCHANGE) {
      drafts.getLast().cause = Cause.REPLACED;
    }
    draft(origin == null ? Kind.CREATED : Kind.MOVED, entry, wallMillis, it -> it.origin = origin);
  }

  private boolean lastRemoves(Inode directory, byte[] name, long wallMillis) {
    return !drafts.isEmpty() && drafts.getLast().removes(directory, name, wallMillis);
  }

  /**
   * A key has got a marker, or has lost a version. Call it after the removal of the key's file.
   *
   * @param directory the last one on the way to the key that exists
   * @param rest the key's path below that directory
   */
  public void versionRemoved(
      Cause cause, Inode directory, byte[] rest, Inode entry, VersionId id, long wallMillis) {
    Consumer<Draft> details =
        draft -> {
          draft.cause = cause;
          draft.version = id.file().map(FileId::value).orElse(0L);
        };
    if (lastRemoves(directory, rest, wallMillis)) {
      details.accept(drafts.getLast());
    } else if (level.has(Feature.CHANGE_RECORDS)) {
      Place key = new Place(Ancestors.of(directory, tree.retained, others.lastAncestors()), rest);
      Draft draft = new Draft(Kind.REMOVED, entry, wallMillis, key);
      draft.onlyForFeeds = true;
      details.accept(draft);
      add(draft);
    }
  }

  /** The master has learned that the file's content was changed in place. */
  public void written(Inode.File file, long wallMillis) {
    edited(Kind.WRITTEN, file, wallMillis, _ -> {});
  }

  /**
   * An open chunk of the file has been sealed, or only awaits its seal.
   *
   * @param report whether the file must be reported as written when it is whole, because it has
   *     changed or a scan may have skipped it as being written
   */
  public void mayBeWhole(Inode.File file, boolean report) {
    if (report && level.has(Feature.CHANGE_RECORDS)) {
      unfinished.add(file);
    }
    unfinished.mayBeWhole(new FileId(file.id));
  }

  public void attributesSet(Inode inode, long wallMillis) {
    edited(Kind.ATTRIBUTES, inode, wallMillis, _ -> {});
  }

  /** Like {@link #attributesSet}, for a change that may let other users into a directory. */
  public void permissionsSet(Inode inode, InodeAttributes former, long wallMillis) {
    if (inode instanceof Inode.Directory && !former.equals(inode.attributes)) {
      draft(Kind.ATTRIBUTES, inode, wallMillis, it -> it.former = former);
    } else {
      attributesSet(inode, wallMillis);
    }
  }

  /** The file is about to lose its content, which another file keeps from now on. */
  public void replaced(Inode.File file, Inode.File kept, long wallMillis) {
    edited(Kind.REPLACED, file, wallMillis, it -> it.amount = kept.id);
  }

  private void edited(Kind kind, Inode inode, long wallMillis, Consumer<Draft> details) {
    Draft last = drafts.isEmpty() ? null : drafts.getLast();
    boolean repeated =
        last != null
            && last.kind == kind
            && kind != Kind.REPLACED
            && last.entry.named() == inode
            && last.millis == wallMillis;
    if (!repeated) {
      tree.links.entries(inode).forEach(entry -> draft(kind, entry, wallMillis, details));
    }
  }

  private void draft(Kind kind, Inode entry, long wallMillis, Consumer<Draft> details) {
    if (level.has(Feature.CHANGE_RECORDS) && isRecorded(entry)) {
      Draft draft = new Draft(kind, entry, wallMillis, placeOf(entry, queueOf(kind)));
      details.accept(draft);
      add(draft);
    }
  }

  private void add(Draft draft) {
    if (drafts.size() < MAX_DRAFTS) {
      drafts.add(draft);
    } else {
      overflowPosition = lastPosition + MAX_DRAFTS + 1;
      lose(finish(draft, overflowPosition));
    }
  }

  private long command() {
    long hash =
        Hashing.murmur3_128()
            .newHasher()
            .putLong(client.high())
            .putLong(client.low())
            .putLong(process)
            .hash()
            .asLong();
    return hash == 0 ? 1 : hash;
  }

  /** Returns an action that drops the records of the changes that follow in this log entry. */
  public Runnable undoFromHere() {
    int count = drafts.size();
    return () -> drafts.subList(count, drafts.size()).clear();
  }

  /** Call at the end of each log entry. */
  public void commit(long term) {
    findWholeFiles();
    for (Draft draft : drafts) {
      ChangeRecord change = finish(draft, ++lastPosition);
      (change.onlyForFeeds() ? others : queueOf(change.kind())).add(change);
      if (!change.onlyForFeeds()) {
        count(change);
        missing.dated(leaderMillis.orElse(draft.millis), term);
      }
    }
    drafts.clear();
    client = NO_CLIENT;
    leaderMillis = OptionalLong.empty();
    lastPosition = Math.max(lastPosition, overflowPosition);
    losses.trim(limitBytes / 2, this::evicted);
    others.trim(limitBytes / 2, this::lose);
  }

  /**
   * Gives the length of a file that is whole now to the last draft about its content. Only a file
   * that has become whole without such a draft needs another record.
   */
  private void findWholeFiles() {
    Set<Inode> told = new HashSet<>();
    for (Draft draft : drafts.reversed()) {
      boolean isLast =
          (draft.kind == Kind.CREATED || draft.kind == Kind.WRITTEN)
              ? told.add(draft.entry)
              : draft.kind == Kind.MOVED && !told.contains(draft.entry);
      if (isLast) {
        measure(draft);
      }
    }
    unfinished.takeFinished(file -> {
      for (Inode entry : tree.links.entries(file)) {
        if (!told.contains(entry)) {
          draft(
              Kind.WRITTEN,
              entry,
              file.changedMillis,
              draft -> {
                draft.onlyForFeeds = true;
                measure(draft);
              });
        }
      }
    });
  }

  private void measure(Draft draft) {
    Inode file = draft.entry.named();
    if (draft.shape == Shape.FILE) {
      draft.amount = unfinished.lengthOrAdd(file);
      draft.version = file.attributes.named() ? versionNumbers.of(file) : 0;
    }
  }

  private ChangeRecord finish(Draft draft, long position) {
    if (draft.kind == Kind.REMOVED) {
      Trash.Entry removal = trash.ofInode(draft.entry.top().id);
      draft.amount = removal == null ? 0 : removal.ordinal();
    }
    return new ChangeRecord(
        position,
        draft.onlyForFeeds
            ? draft.millis
            : missing.inOrder(draft.millis, leaderMillis.orElse(draft.millis)),
        draft.kind,
        draft.cause,
        draft.onlyForFeeds,
        draft.entry.named().id,
        draft.shape,
        draft.place,
        draft.origin,
        draft.former,
        draft.amount,
        draft.version,
        draft.command);
  }

  private ChangeQueue queueOf(Kind kind) {
    return kind == Kind.REMOVED || kind == Kind.MOVED || kind == Kind.REPLACED ? losses : others;
  }

  private void count(ChangeRecord change) {
    if (change.kind() == Kind.REMOVED) {
      removals.add(change.command());
    }
  }

  private void lose(ChangeRecord change) {
    if (!change.onlyForFeeds()) {
      missing.add(change);
    }
    change.forEachLoss((id, lost) -> {
      if (tree.inodes.get(id) instanceof Inode.Directory directory) {
        tree.inodes.editTotals(directory).lost = directory.lost.max(lost);
      }
    });
  }

  private void evicted(ChangeRecord change) {
    lose(change);
    if (change.kind() != Kind.REMOVED) {
      return;
    }
    if (removals.remove(change.command(), 1) > 1) {
      partialCommands.add(change.command());
    } else {
      partialCommands.remove(change.command());
    }
  }

  // ---------------------------------------------------------------- the cluster

  /** The records that exceed the new limit are evicted at the end of the log entry. */
  public void limit(long maxBytes) {
    if (level.has(Feature.CHANGE_RECORDS)) {
      limitBytes = Math.max(0, maxBytes);
    }
  }

  /** Recording begins. Every earlier change has left its time in an inode. */
  public void start() {
    tree.inodes.forEach(inode -> missing.unrecorded(inode.changedMillis));
  }

  /** The cluster continues from a backup, which lacks the changes that were made after it. */
  public void resume(long wallMillis) {
    if (level.has(Feature.CHANGE_RECORDS)) {
      missing.resumeAt(wallMillis);
    }
  }

  /** Ends all cursors. The positions that lost log entries may have used are below the ordinal. */
  public void restartAt(long ordinal) {
    if (level.has(Feature.CHANGE_RECORDS)) {
      lastPosition = Math.max(lastPosition + 1, ordinal);
      firstPosition = lastPosition;
    }
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> {
      sink.number(limitBytes);
      sink.number(firstPosition);
      sink.number(lastPosition);
      sink.numbers(partialCommands);
    });
    losses.capture(snapshot);
    others.capture(snapshot);
    missing.capture(snapshot);
    reopened.capture(snapshot);
    unfinished.capture(snapshot);
  }

  public void read(StateSource source) {
    limitBytes = source.number();
    firstPosition = source.number();
    lastPosition = source.number();
    source.numbers(partialCommands::add);
    SharedValues values = new SharedValues();
    losses.read(source, tree, values.names);
    others.read(source, tree, values.names);
    missing.read(source);
    reopened.read(source);
    unfinished.read(source);
    losses.after(0, Long.MIN_VALUE, Set.of()).forEach(this::count);
  }
}
