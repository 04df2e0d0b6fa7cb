package io.leasefs.master.state.changes;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Iterables;
import com.google.common.collect.Multiset;
import com.google.common.hash.Hashing;
import io.leasefs.common.api.Changes.Kind;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.Feature;
import io.leasefs.master.state.changes.ChangeRecord.Place;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.inode.InodeTree;
import io.leasefs.master.state.inode.SharedValues;
import io.leasefs.master.state.level.LoggedLevel;
import io.leasefs.master.state.trash.Trash;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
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
  private static final byte[] NO_NAME = {};

  /** The limit, and the bytes that the records would need if both halves were like the fuller. */
  public record Size(long limitBytes, long neededBytes) {}

  private record Draft(
      Kind kind,
      Inode entry,
      long millis,
      Place place,
      @Nullable Place origin,
      long kept,
      long command) {}

  public final MissingChanges missing = new MissingChanges();
  public final FormerSeals reopened;

  private final InodeTree tree;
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

  // The state of the log entry that is being applied.
  private final List<Draft> drafts = new ArrayList<>();
  private ClientId client = NO_CLIENT;
  private long process;

  public ChangeLog(InodeTree tree, ChunkTable chunks, Trash trash, LoggedLevel level) {
    this.reopened = new FormerSeals(chunks, level);
    this.tree = tree;
    this.trash = trash;
    this.level = level;
  }

  // ---------------------------------------------------------------- reading

  public Size size() {
    return new Size(limitBytes, 2 * Math.max(losses.bytes(), others.bytes()));
  }

  /** The records after a position, in order. Most of those up to the time are left out. */
  public Iterable<ChangeRecord> after(long position, long sinceMillis) {
    return Iterables.mergeSorted(
        List.of(losses.after(position, sinceMillis), others.after(position, sinceMillis)),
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
    Ancestors ancestors = Ancestors.of(entry, tree.retained, likely);
    // The permissions of a deleted file's directory may be unknown, so they cannot guard its name.
    return new Place(ancestors, entry.top().id == 0 ? entry.name : NO_NAME);
  }

  // ---------------------------------------------------------------- recording

  /** The rest of the log entry is this client's request. */
  public void begin(ClientId caller) {
    client = caller;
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

  @Override
  public void leaving(Inode entry, long wallMillis) {
    draft(Kind.REMOVED, entry, wallMillis, null, 0);
  }

  /** An entry that has just left another name was moved. In an exchange, two leave at first. */
  @Override
  public void arrived(Inode entry, long wallMillis) {
    for (int i = drafts.size() - 1; i >= Math.max(0, drafts.size() - 2); i--) {
      Draft left = drafts.get(i);
      if (left.kind == Kind.REMOVED
          && left.entry == entry
          && left.millis == wallMillis
          && isRecorded(entry)) {
        draft(Kind.MOVED, entry, wallMillis, drafts.remove(i).place, 0);
        return;
      }
    }
    draft(Kind.CREATED, entry, wallMillis, null, 0);
  }

  /** The master has learned that the file's content was changed in place. */
  public void written(Inode.File file, long wallMillis) {
    edited(Kind.WRITTEN, file, wallMillis, 0);
  }

  public void attributesSet(Inode inode, long wallMillis) {
    edited(Kind.ATTRIBUTES, inode, wallMillis, 0);
  }

  /** The file is about to lose its content, which another file keeps from now on. */
  public void replaced(Inode.File file, Inode.File kept, long wallMillis) {
    edited(Kind.REPLACED, file, wallMillis, kept.id);
  }

  private void edited(Kind kind, Inode inode, long wallMillis, long kept) {
    Draft last = drafts.isEmpty() ? null : drafts.getLast();
    boolean repeated =
        last != null
            && last.kind == kind
            && last.entry.named() == inode
            && last.millis == wallMillis
            && last.kept == kept;
    if (!repeated) {
      tree.links.entries(inode).forEach(entry -> draft(kind, entry, wallMillis, null, kept));
    }
  }

  private void draft(Kind kind, Inode entry, long wallMillis, @Nullable Place origin, long kept) {
    if (!level.has(Feature.CHANGE_RECORDS) || !isRecorded(entry)) {
      return;
    }
    Place place = placeOf(entry, queueOf(kind));
    Draft draft = new Draft(kind, entry, wallMillis, place, origin, kept, command());
    if (drafts.size() < MAX_DRAFTS) {
      drafts.add(draft);
    } else {
      missing.add(finish(draft, 0));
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
  public void commit() {
    for (Draft draft : drafts) {
      ChangeRecord change = finish(draft, ++lastPosition);
      queueOf(change.kind()).add(change);
      count(change);
      missing.dated(change.millis());
    }
    drafts.clear();
    client = NO_CLIENT;
    losses.trim(limitBytes / 2, this::evicted);
    others.trim(limitBytes / 2, missing::add);
  }

  private ChangeRecord finish(Draft draft, long position) {
    Trash.Entry removal = draft.kind == Kind.REMOVED ? trash.ofInode(draft.entry.top().id) : null;
    return new ChangeRecord(
        position,
        draft.millis,
        draft.kind,
        draft.entry.named().id,
        draft.entry instanceof Inode.Directory,
        draft.place,
        draft.origin,
        removal == null ? draft.kept : removal.ordinal(),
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

  private void evicted(ChangeRecord change) {
    missing.add(change);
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

  /**
   * The cluster continues from a backup, which lacks the changes that were made after it. Their
   * positions were below the ordinal, and are not used again.
   */
  public void resume(long ordinal, long wallMillis) {
    if (level.has(Feature.CHANGE_RECORDS)) {
      missing.resumeAt(wallMillis);
      lastPosition = Math.max(lastPosition, ordinal);
    }
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.add(sink -> {
      sink.number(limitBytes);
      sink.number(lastPosition);
      sink.numbers(partialCommands);
    });
    losses.capture(snapshot);
    others.capture(snapshot);
    missing.capture(snapshot);
    reopened.capture(snapshot);
  }

  public void read(StateSource source) {
    limitBytes = source.number();
    lastPosition = source.number();
    source.numbers(partialCommands::add);
    SharedValues values = new SharedValues();
    losses.read(source, tree, values.names);
    others.read(source, tree, values.names);
    missing.read(source);
    reopened.read(source);
    losses.after(0, Long.MIN_VALUE).forEach(this::count);
  }
}
