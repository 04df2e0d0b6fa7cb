package io.leasefs.master.state.removal;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.state.bucket.BucketTable;
import io.leasefs.master.state.bucket.ObjectLocks;
import io.leasefs.master.state.content.ChunkReferences;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.CoreTables;
import io.leasefs.master.state.trash.Trash;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.LongSupplier;

/**
 * Keeps the content of a file that is about to change in place. A new inode gets the file's chunks
 * and attributes, and becomes an expendable trash entry, or an old version in a versioned bucket.
 * The file keeps its id, its names and its openings. A method that throws {@link LeaseFsException}
 * has changed nothing.
 */
public final class FormerContents {
  /**
   * Each version lists all its chunks, so appends take memory by the square of their number. This
   * bounds how often other files may list the chunks of one file. Logged entries depend on it.
   */
  private static final int MAX_REFERENCES = 500_000;

  /**
   * One change of a file's content.
   *
   * @param modifiedMillis the file's time before the change, like {@code changedMillis}
   * @param ordinal an ordinal that no trash entry has
   */
  public record Change(
      Inode.File file,
      long modifiedMillis,
      long changedMillis,
      String user,
      long ordinal,
      long wallMillis) {
    public static Change of(Inode.File file, String user, long ordinal, long wallMillis) {
      return new Change(file, file.modifiedMillis, file.changedMillis, user, ordinal, wallMillis);
    }
  }

  private final CoreTables core;
  private final BucketTable buckets;
  private final BucketVersions versions;
  private final ObjectLocks objectLocks;
  private final ChunkReferences references;
  private final LongSupplier ordinals;

  public FormerContents(
      CoreTables core,
      BucketTable buckets,
      BucketVersions versions,
      ObjectLocks objectLocks,
      ChunkReferences references,
      LongSupplier ordinals) {
    this.core = core;
    this.buckets = buckets;
    this.versions = versions;
    this.objectLocks = objectLocks;
    this.references = references;
    this.ordinals = ordinals;
  }

  /** Whether {@link #beforeWriting} would make an old version. */
  public boolean makesVersion(Inode.File file) {
    return !finishedVersions(file).isEmpty();
  }

  /**
   * Must be called before a file is opened for writing, or gets content without an opening. The
   * master sees no single writes, so all that is written until the file has no writer again is one
   * version.
   */
  public void beforeWriting(Change change) {
    Inode.File file = change.file;
    List<Inode> finished = finishedVersions(file);
    keepVersions(change, finished);
    if (finished.isEmpty() && !hasWriter(file) && !versionsOf(file).isEmpty()) {
      // The empty file leaves no version, but a reader may have seen its id.
      beginVersion(change);
    }
  }

  /** Like {@link #beforeWriting}, and checks that these sources can become old versions too. */
  public void beforeConcat(Change change, Set<Inode.File> sources) {
    versions.checkKeep(
        liveAmong(finishedVersions(change.file)),
        sources.stream().map(core.lookup::mainEntry).toList());
    beforeWriting(change);
  }

  /**
   * Removes all chunks of a file, which must be quiescent. A versioned bucket keeps them, whatever
   * the caller asks.
   */
  public void empty(Change change, boolean skipTrash) {
    Inode.File file = change.file;
    List<Inode> names = versionsOf(file);
    boolean kept;
    if (names.isEmpty()) {
      kept = !skipTrash && keepInTrash(change);
    } else {
      List<Inode> unsaved = names.stream().filter(name -> hasUnsavedContent(name, file)).toList();
      keepVersions(change, unsaved);
      kept = !unsaved.isEmpty();
    }
    if (kept && core.writers.openings(new FileId(file.id)).size() <= 1) {
      // No other writer can be waiting for a result, and the copy serves the cached layouts.
      references.removeFrom(file, 0);
    } else {
      references.truncate(file, 0, change.ordinal);
    }
  }

  // ---------------------------------------------------------------- the trash

  /** A mixed file may have a content that it never had, so nobody can want it back. */
  private boolean keepInTrash(Change change) {
    Inode.File file = change.file;
    Inode name = core.lookup.mainEntry(file);
    if (!core.level.has(Feature.KEPT_CONTENT)
        || isEmpty(file)
        || !core.lookup.isVisible(name)
        || BucketTable.isOutside(name)
        || core.restores.isMixed(new FileId(file.id))) {
      return false;
    }
    checkSettled(file);
    // The copy is as old as the content, so that frequent rewrites count as short-lived files.
    Inode.File copy = copy(change, name, change.changedMillis);
    FilePath path = core.lookup.pathOf(name);
    addBeside(
        name,
        copy,
        Trash.Entry.ofExpendable(change.ordinal, copy.id, path, change.wallMillis, userOf(change)));
    core.changes.replaced(file, copy, change.wallMillis);
    return true;
  }

  // ---------------------------------------------------------------- versioned buckets

  /** The names of a file that a bucket keeps: old versions first, and then live keys. */
  private List<Inode> versionsOf(Inode.File file) {
    if (buckets.isEmpty() || !core.level.has(Feature.KEPT_CONTENT)) {
      return List.of();
    }
    return core.tree.links.entries(file).stream()
        .filter(name -> {
          Inode.Directory bucket = buckets.bucketOf(name);
          return bucket != null && (name.parent == null || versions.keeps(bucket, name));
        })
        .sorted(Comparator.comparing(name -> name.parent != null))
        .toList();
  }

  /** A shell creates or truncates a file, closes it, and only then writes its content. */
  private List<Inode> finishedVersions(Inode.File file) {
    if (hasWriter(file)) {
      return List.of();
    }
    return versionsOf(file).stream()
        .filter(name ->
            name.parent == null || !isEmpty(file) || core.versionNumbers.isEmptyVersion(file))
        .toList();
  }

  private boolean hasWriter(Inode.File file) {
    return !core.writers.openings(new FileId(file.id)).isEmpty();
  }

  /** A shared chunk is copied before it is changed, so equal handles mean equal content. */
  private boolean hasUnsavedContent(Inode name, Inode.File file) {
    Trash.Entry newest =
        name.parent == null
            ? null
            : versions.key(core.lookup.pathOf(name)).newestBelow(Long.MAX_VALUE);
    return !isEmpty(file)
        && !(newest != null
            && core.lookup.known(newest.inode()).named() instanceof Inode.File old
            && old != file
            && old.chunks.equals(file.chunks));
  }

  private void keepVersions(Change change, List<Inode> names) {
    if (names.isEmpty()) {
      return;
    }
    Inode.File file = change.file;
    check(file, names);
    boolean wasEmpty = isEmpty(file);
    for (Inode name : names) {
      Trash.Entry old = core.trash.ofInode(name.id);
      if (old == null) {
        versions.leaving(versions.key(core.lookup.pathOf(name)), name);
      }
      Inode.File copy = copy(change, name, file.createdMillis);
      if (file.attributes.named()) {
        core.versionNumbers.set(copy, core.versionNumbers.of(file));
      }
      core.versionNumbers.markEmptyVersion(copy, wasEmpty);
      core.arrivals.record(copy, core.arrivals.of(name));
      objectLocks.copyEnded(file, copy);
      if (core.restores.isMixed(new FileId(file.id))) {
        core.restores.markMixed(new FileId(copy.id));
      }
      if (old == null) {
        addVersion(change, name, copy);
      } else {
        substitute(old, name, copy, change.wallMillis);
      }
      if (name == names.getLast()) {
        core.changes.replaced(file, copy, change.wallMillis);
      }
    }
    objectLocks.forget(file);
    beginVersion(change);
  }

  private void beginVersion(Change change) {
    versions.name(change.file);
    core.versionNumbers.set(change.file, core.inodes.reserveIds(1, change.ordinal));
  }

  private void check(Inode.File file, List<Inode> names) {
    checkSettled(file);
    if (file.chunks.stream().mapToLong(core.chunks::sharerCount).sum() >= MAX_REFERENCES) {
      throw LeaseFsException.at(
          address(file).text(),
          ErrorCode.QUOTA_EXCEEDED,
          "has too many old versions to be written in place; delete some with"
              + " 'leasefs versioning rm --old', or write to a new file");
    }
    references.checkSharers(file, () -> address(file));
    versions.checkKeep(liveAmong(names), List.of());
  }

  private static List<Inode> liveAmong(List<Inode> names) {
    return names.stream().filter(name -> name.parent != null).toList();
  }

  private void addVersion(Change change, Inode name, Inode.File copy) {
    Trash.Kept kept =
        Trash.Kept.ofFile(copy.attributes.named(), Objects.requireNonNull(name.parent).attributes);
    FilePath key = core.lookup.pathOf(name);
    addBeside(
        name,
        copy,
        Trash.Entry.ofKept(
            ordinals.getAsLong(), copy.id, key, change.wallMillis, userOf(change), kept));
  }

  /** The copy takes the place of an old version, whose inode is left to the trash. */
  private void substitute(Trash.Entry old, Inode name, Inode.File copy, long wallMillis) {
    versions.replace(
        old,
        Trash.Entry.ofExpendable(
            ordinals.getAsLong(), name.id, old.path(), wallMillis, old.user()));
    core.deleted.formerAncestors.copy(name, copy);
    core.trash.add(old.withInode(copy.id));
    core.deleted.charge(copy, core.tree.retained.above(name));
  }

  // ---------------------------------------------------------------- common

  /** Ids can be guessed, and a file's other names may be private, so errors name it by its id. */
  private static FilePath address(Inode.File file) {
    return FilePath.ofId(new FileId(file.id));
  }

  private void checkSettled(Inode.File file) {
    if (!objectLocks.unsettledChunks(file).isEmpty()) {
      throw LeaseFsException.at(
          address(file).text(),
          ErrorCode.BUSY,
          ErrorReason.WAITING_FOR_CHUNK,
          "its content cannot be kept until its chunkservers have finished an earlier change");
    }
  }

  private boolean isEmpty(Inode.File file) {
    return core.tree.usage(file).lengthBytes() == 0 && objectLocks.unsettledChunks(file).isEmpty();
  }

  /** An entry shows its path to its user, who may not know all the names of a file. */
  private String userOf(Change change) {
    return core.tree.links.hasSeveralNames(change.file) ? "" : change.user;
  }

  private Inode.File copy(Change change, Inode name, long createdMillis) {
    var copy =
        (Inode.File)
            change.file.duplicate(core.inodes.reserveIds(1, change.ordinal), createdMillis);
    copy.name = name.name;
    copy.modifiedMillis = change.modifiedMillis;
    copy.changedMillis = change.changedMillis;
    core.inodes.add(copy);
    core.tree.shareChunks(copy);
    return copy;
  }

  /** Puts a copy in the trash as if it had been removed from the directory of a live name. */
  private void addBeside(Inode name, Inode.File copy, Trash.Entry entry) {
    Inode.Directory directory = Objects.requireNonNull(name.parent);
    core.deleted.formerAncestors.add(copy, directory);
    core.trash.add(entry);
    core.deleted.charge(copy, directory);
  }
}
