package io.leasefs.master.state.bucket;

import static com.google.common.base.Preconditions.checkState;

import io.leasefs.common.model.DefaultRetention;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ObjectLock;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.clock.LockClock;
import io.leasefs.master.state.clock.LockDeadlines;
import io.leasefs.master.state.format.StateSink;
import io.leasefs.master.state.format.StateSnapshot;
import io.leasefs.master.state.format.StateSource;
import io.leasefs.master.state.inode.FileEntry;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.CoreTables;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;

/**
 * The retentions and legal holds of files, and of the directories that are S3 objects. {@link
 * ObjectLockGuard} enforces them.
 *
 * <p>The date of a retention is only shown; a deadline on the {@link LockClock} ends it. Each mode
 * has its own deadlines. Turning GOVERNANCE into COMPLIANCE therefore cannot end a lock earlier,
 * and does not make a longer COMPLIANCE lock than the leader has admitted.
 *
 * <p>When an opening ends, its writes may still be in flight. A lock from that moment already
 * refuses every change, but is shown only once the file's chunks are sealed, so the content of a
 * file that shows a lock is final.
 */
public final class ObjectLocks {
  /** A backup may give millions of files the same date. */
  private static final int ENDS_PER_READING = 10_000;

  private record Shown(long file, RetentionMode mode, long untilMillis) {}

  private final NavigableMap<Long, Shown> retentions = new TreeMap<>();
  private final NavigableSet<Long> legalHolds = new TreeSet<>();
  private final NavigableSet<Long> releasedHolds = new TreeSet<>();

  /** The buckets whose restored files all count as held, because a backup lacks the later locks. */
  private final NavigableSet<Long> heldBuckets = new TreeSet<>();

  private final LockDeadlines governance;
  private final LockDeadlines compliance;
  private final BucketTable buckets;
  private final CoreTables core;
  private final LongSupplier ordinals;

  public ObjectLocks(CoreTables core, BucketTable buckets, LongSupplier ordinals) {
    this.buckets = buckets;
    this.core = core;
    this.ordinals = ordinals;
    governance = core.lockClock.newDeadlines(ENDS_PER_READING);
    compliance = core.lockClock.newDeadlines(ENDS_PER_READING);
  }

  /** The lock in a file's status. */
  public ObjectLock shown(Inode file) {
    var lock = new ObjectLock(retention(file), isHeld(file), releasedHolds.contains(file.id));
    return lock.equals(ObjectLock.NONE) || (!lock.isNone() && !unsettledChunks(file).isEmpty())
        ? ObjectLock.NONE
        : lock;
  }

  /** The file's last retention, which may have ended. */
  public Optional<Retention> retention(Inode file) {
    return Optional.ofNullable(retentions.get(file.id))
        .map(shown -> new Retention(shown.mode, Instant.ofEpochMilli(shown.untilMillis)));
  }

  public boolean isLocked(Inode file) {
    return hasOwnLock(file) || heldBucketOf(file).isPresent();
  }

  private boolean hasOwnLock(Inode file) {
    return isHeld(file) || leftMillis(file) > 0;
  }

  /** The bucket whose hold covers this file since a restore. */
  Optional<Inode.Directory> heldBucketOf(Inode file) {
    return heldBuckets.isEmpty() || file instanceof Inode.Directory || !core.restores.isOld(file.id)
        ? Optional.empty()
        : bucketsOf(file).stream().filter(bucket -> heldBuckets.contains(bucket.id)).findFirst();
  }

  boolean isHeld(Inode file) {
    return legalHolds.contains(file.id);
  }

  public long leftMillis(Inode file) {
    return Math.max(governance.leftMillis(file.id), compliance.leftMillis(file.id));
  }

  long leftMillis(Inode file, RetentionMode mode) {
    return deadlines(mode).leftMillis(file.id);
  }

  /** The chunks of a file that can accept writes, or will again while they are trimmed. */
  public List<ChunkEntry> unsettledChunks(Inode file) {
    return core.chunks.inUse(new FileId(file.id)).stream()
        .map(core.chunks::get)
        .filter(chunk -> !chunk.isShareable())
        .toList();
  }

  /** The buckets with object lock in which a file has a live name or an old version. */
  List<Inode.Directory> bucketsOf(Inode file) {
    return core.tree.links.entries(file).stream()
        .map(buckets::bucketOf)
        .filter(Objects::nonNull)
        .filter(bucket -> buckets.of(bucket).objectLock())
        .toList();
  }

  public int retainedCount(RetentionMode mode) {
    return deadlines(mode).runningCount();
  }

  public int heldCount() {
    return legalHolds.size();
  }

  private LockDeadlines deadlines(RetentionMode mode) {
    return mode == RetentionMode.COMPLIANCE ? compliance : governance;
  }

  // ---------------------------------------------------------------- changing

  /** Adds a retention. A deadline that is later stays. */
  public void retain(Inode file, Retention retention, long millis) {
    retentions.put(file.id, new Shown(file.id, retention.mode(), retention.until().toEpochMilli()));
    deadlines(retention.mode()).lock(file.id, millis, ordinals.getAsLong());
  }

  /** Hands what an unlocked file shows of its former locks to the copy of its content. */
  public void copyEnded(Inode.File file, Inode.File copy) {
    if (releasedHolds.contains(file.id)) {
      releasedHolds.add(copy.id);
    }
    Shown ended = retentions.get(file.id);
    if (ended != null) {
      retentions.put(copy.id, new Shown(copy.id, ended.mode, ended.untilMillis));
    }
  }

  public void endRetention(Inode file) {
    retentions.remove(file.id);
    governance.remove(file.id);
    compliance.remove(file.id);
  }

  public void setLegalHold(Inode file, boolean on) {
    if (on) {
      legalHolds.add(file.id);
      releasedHolds.remove(file.id);
    } else {
      legalHolds.remove(file.id);
      showReleased(file);
    }
  }

  /** Records that the legal hold is off, unless it is on or no bucket could have one. */
  public void showReleased(Inode file) {
    if (core.level.has(Feature.RELEASED_HOLDS) && !isHeld(file) && !bucketsOf(file).isEmpty()) {
      releasedHolds.add(file.id);
    }
  }

  /** Called when the cluster resumes without some of its log entries. */
  public void holdAllBuckets() {
    if (core.level.has(Feature.HOLDS_AFTER_RESTORE)) {
      heldBuckets.clear();
      heldBuckets.addAll(buckets.withObjectLock());
    }
  }

  public void release(Inode.Directory bucket) {
    heldBuckets.remove(bucket.id);
  }

  /** Called when a file has been placed whole. If it is still open, {@link #closed} follows. */
  public void placed(Inode entry, long wallMillis) {
    Inode.Directory bucket = buckets.bucketOf(entry);
    if (bucket != null && entry.named() instanceof Inode.File file) {
      applyDefault(file, bucket, wallMillis);
    }
  }

  /**
   * Called when an opening of the file has ended, or the file has got content without one. A file
   * without a version id is left out, because its writers do not keep it open between writes.
   *
   * @param wallMillis 0 if the entry has no time; the date then counts from the file's last change
   */
  public void closed(FileId id, long wallMillis) {
    if (!buckets.isEmpty()
        && core.lookup.find(id) instanceof Inode.File file
        && file.attributes.named()
        && (core.tree.usage(file).lengthBytes() > 0 || !unsettledChunks(file).isEmpty())) {
      bucketsOf(file).forEach(bucket -> applyDefault(file, bucket, wallMillis));
    }
  }

  private void applyDefault(Inode.File file, Inode.Directory bucket, long wallMillis) {
    DefaultRetention wanted = buckets.of(bucket).defaultRetention().orElse(null);
    if (wanted != null
        && file.linkTarget().isEmpty()
        && leftMillis(file) == 0
        && core.writers.openings(new FileId(file.id)).isEmpty()) {
      long millis = wanted.duration().toMillis();
      Instant until =
          Instant.ofEpochMilli(
              Math.max(0, wallMillis == 0 ? file.changedMillis : wallMillis) + millis);
      retain(file, new Retention(wanted.mode(), until), millis);
    }
  }

  /** Called when a version has been deleted. Other names of its file may be versions too. */
  public void deleted(Inode.File file) {
    if (bucketsOf(file).isEmpty()) {
      forget(file);
    }
  }

  /** Called when an inode is purged, or begins a new version. */
  public void forget(Inode inode) {
    endRetention(inode);
    releasedHolds.remove(inode.id);
  }

  // ---------------------------------------------------------------- checkpoint

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(
        new ArrayList<>(retentions.values()),
        (sink, shown) -> {
          sink.number(shown.file);
          sink.flag(shown.mode == RetentionMode.COMPLIANCE);
          sink.number(shown.untilMillis);
        });
    snapshot.addList(new ArrayList<>(legalHolds), StateSink::number);
    governance.capture(snapshot);
    compliance.capture(snapshot);
    if (core.level.has(Feature.HOLDS_AFTER_RESTORE)) {
      snapshot.addList(new ArrayList<>(heldBuckets), StateSink::number);
      snapshot.addList(new ArrayList<>(releasedHolds), StateSink::number);
    }
  }

  public void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      long file = file(source.number()).id;
      RetentionMode mode = source.flag() ? RetentionMode.COMPLIANCE : RetentionMode.GOVERNANCE;
      retentions.put(file, new Shown(file, mode, source.number()));
    }
    source.repeat(() -> legalHolds.add(file(source.number()).id));
    governance.read(source, id -> file(id).id);
    compliance.read(source, id -> file(id).id);
    source.repeatSince(14, () -> heldBuckets.add(source.number()));
    source.repeatSince(14, () -> releasedHolds.add(file(source.number()).id));
  }

  private Inode file(long id) {
    Inode inode = core.lookup.known(id);
    checkState(inode.named() == inode, "inode %s has a lock, but is a hard link", id);
    return inode;
  }

  /** Throws if a locked file is open for writing, or is no longer a version of a key. */
  public void invariant() {
    for (LockDeadlines deadlines : List.of(governance, compliance)) {
      deadlines.invariant();
      checkState(retentions.keySet().containsAll(deadlines.inodes()), "a deadline has no date");
    }
    for (Set<Long> ids : List.of(retentions.keySet(), legalHolds, releasedHolds)) {
      for (long id : ids) {
        Inode file = file(id);
        checkState(
            !hasOwnLock(file)
                || (core.lookup.placeOf(file) != FileEntry.Place.DELETING
                    && !bucketsOf(file).isEmpty()
                    && core.writers.openings(new FileId(id)).isEmpty()),
            "the locked file %s is open, deleted or outside its bucket",
            id);
      }
    }
  }
}
