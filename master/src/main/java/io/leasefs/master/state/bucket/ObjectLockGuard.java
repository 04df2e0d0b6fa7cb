package io.leasefs.master.state.bucket;

import io.leasefs.common.api.ChangeGroup;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.api.SmallFiles;
import io.leasefs.common.config.DurationText;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.RetentionMode;
import io.leasefs.common.model.SpecialFile;
import io.leasefs.master.log.Operation;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.lookup.InodeLookup;
import java.time.Duration;
import java.util.Collections;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Refuses what object lock forbids. A locked file may become an old version, so deleting or
 * replacing its name needs no check here. The switches have no default, so that every new kind of
 * change must be classified.
 */
public final class ObjectLockGuard {
  /** The extended attributes that decide how the gateway and the mount present the content. */
  private static final Set<String> FIXED_XATTRS =
      Set.of("s3.object", SpecialFile.WHITEOUT.toXattrs().names().first());

  private final InodeLookup lookup;
  private final BucketTable buckets;
  private final ObjectLocks objectLocks;

  public ObjectLockGuard(InodeLookup lookup, BucketTable buckets, ObjectLocks objectLocks) {
    this.lookup = lookup;
    this.buckets = buckets;
    this.objectLocks = objectLocks;
  }

  public void check(Operation.FileOperation operation) {
    if (buckets.isEmpty()) {
      return;
    }
    switch (operation) {
      case Operation.ChangePath o -> check(o.path(), o.change());
      case Operation.OpenForWrite o -> checkUnlocked(o.path());
      case Operation.OpenExclusive o -> checkUnlocked(o.path());
      case Operation.Truncate o -> checkUnlocked(o.file());
      case Operation.MakeHole o -> checkUnlocked(o.file());
      case Operation.Concat o -> {
        checkUnlocked(o.target());
        o.sources().forEach(this::checkUnlocked);
      }
      // These need an opening, which no locked file has. Writers react to that refusal.
      case Operation.AddChunk _,
          Operation.AllocateSpare _,
          Operation.AttachSpare _,
          Operation.CloseFile _,
          Operation.RecoverLease _ -> {}
      case Operation.CreateFile _ -> {}
    }
  }

  public void check(SmallFiles.Change change) {
    if (buckets.isEmpty()) {
      return;
    }
    switch (change) {
      case PathChange.At at -> check(at.path(), at.change());
      // Its content is accepted even after the opening has ended.
      case SmallFiles.Close close -> close.content().ifPresent(_ -> checkUnlocked(close.file()));
      case Delegating.Rewrite rewrite -> checkUnlocked(rewrite.file());
      case SmallFiles.Create _, SmallFiles.Put _ -> {}
      case ChangeGroup _, Delegating.Changes _ ->
          throw new IllegalArgumentException("not one change: " + change);
    }
  }

  private void check(FilePath path, PathChange change) {
    switch (change) {
      case PathChange.Whiteout c -> check(path, c.move());
      case PathChange.Publish c -> checkXattrs(path, c.options().xattrs().names());
      case PathChange.SetXattr c -> checkXattrs(path, c.xattr().names());
      case PathChange.RemoveXattr c -> {
        Inode entry = FIXED_XATTRS.contains(c.name()) ? lookup.findOrNull(path) : null;
        if (entry != null) {
          checkUnlocked(path, entry);
        }
      }
      case PathChange.SetAttributes c -> c.replication().ifPresent(n -> checkReplication(path, n));
      // Their effects find the entry, and then call this class.
      case PathChange.Rename _,
          PathChange.Exchange _,
          PathChange.DeleteVersion _,
          PathChange.SetRetention _,
          PathChange.Restore _,
          PathChange.RestoreEntry _ -> {}
      case PathChange.Require _,
          PathChange.RequireUnused _,
          PathChange.RequirePermissions _,
          PathChange.Mkdir _,
          PathChange.CreateSymlink _,
          PathChange.CreateLink _,
          PathChange.Delete _,
          PathChange.PurgeEntry _,
          PathChange.CopyVersion _,
          PathChange.SetTimes _,
          PathChange.SetOwner _,
          PathChange.SetAcl _,
          PathChange.SetFileDefaults _,
          PathChange.SetQuota _,
          PathChange.HoldOpen _,
          PathChange.Hold _,
          PathChange.SetVersioning _,
          PathChange.SetLegalHold _ -> {}
    }
  }

  /** Throws if the path names a locked file. */
  public void checkUnlocked(FilePath path) {
    if (lookup.findOrNull(path) instanceof Inode.File file) {
      checkUnlocked(path, file);
    }
  }

  private void checkUnlocked(FilePath path, Inode inode) {
    if (objectLocks.isLocked(inode)) {
      throw locked(path, describe(inode));
    }
  }

  /** A directory has no old versions, so a locked one cannot be removed at all. */
  public void checkRemovable(Inode.Directory top, FilePath path) {
    Inode.Directory bucket = buckets.isBucket(top) ? top : buckets.bucketOf(top);
    if (bucket == null || !buckets.of(bucket).objectLock()) {
      return;
    }
    checkUnlocked(path, top);
    for (Inode below : BucketTable.directoriesWithin(top)) {
      if (objectLocks.isLocked(below)) {
        // The caller may be unable to list the directories in between.
        throw locked(path, "the object lock of a directory below it");
      }
    }
  }

  /** Ids can be guessed, so this error reveals neither the path nor the lock. */
  private void checkUnlocked(FileId id) {
    if (lookup.find(id) instanceof Inode.File file && objectLocks.isLocked(file)) {
      throw new LeaseFsException(
          ErrorCode.PERMISSION, ErrorReason.OBJECT_LOCKED, "file " + id + ": is locked");
    }
  }

  private void checkXattrs(FilePath path, Set<String> names) {
    if (!Collections.disjoint(names, FIXED_XATTRS)) {
      checkUnlocked(path);
    }
  }

  private void checkReplication(FilePath path, int replication) {
    if (lookup.findOrNull(path) instanceof Inode.File file && replication < file.replication()) {
      checkUnlocked(path);
    }
  }

  /** A locked version stays at its key. */
  public void checkMove(Inode moved, FilePath from) {
    if (objectLocks.isLocked(moved.named()) && buckets.bucketOf(moved) != null) {
      throw mustCopy(from, "is locked and cannot be renamed; copy it and delete the original");
    }
  }

  /** Throws if a clone or a trash entry would bring files that miss a default retention. */
  public void checkArrival(Inode top, FilePath path) {
    Inode.Directory bucket = buckets.bucketOf(path);
    if (top instanceof Inode.Directory directory
        && directory.children.size() > 0
        && bucket != null
        && buckets.of(bucket).defaultRetention().isPresent()) {
      throw mustCopy(path, "its bucket has a default retention; copy the files one by one");
    }
  }

  /**
   * Throws unless the version may be deleted permanently.
   *
   * @param bypass the caller, if it asks to bypass a GOVERNANCE retention
   */
  public void checkDeletable(FilePath path, Inode.File file, @Nullable FileAccess bypass) {
    if (objectLocks.isHeld(file) || objectLocks.heldBucketOf(file).isPresent()) {
      throw locked(path, describe(file));
    }
    checkRetentionMayEnd(path, file, bypass);
  }

  /** Whether a file's retention would become shorter or easier to end. */
  public boolean weakens(Inode file, Optional<Retention> next) {
    Retention old = objectLocks.retention(file).orElse(null);
    return old != null
        && (next.isEmpty()
            || next.get().until().isBefore(old.until())
            || (old.mode() == RetentionMode.COMPLIANCE && next.get().mode() != old.mode()));
  }

  /** Linking a file into one's own bucket must not give the right to bypass its retention. */
  public void checkRetentionMayEnd(FilePath path, Inode file, @Nullable FileAccess bypass) {
    if (objectLocks.leftMillis(file) == 0) {
      return;
    }
    if (bypass == null || objectLocks.leftMillis(file, RetentionMode.COMPLIANCE) > 0) {
      throw locked(path, describeRetention(file));
    }
    if (!bypass.isUnrestricted() && !objectLocks.bucketsOf(file).stream().allMatch(bypass::owns)) {
      throw locked(
          path,
          describeRetention(file)
              + ", which only the bucket's owner or an administrator may bypass");
    }
  }

  private String describe(Inode file) {
    if (objectLocks.isHeld(file)) {
      return "a legal hold";
    }
    return objectLocks.heldBucketOf(file).isPresent()
        ? "the hold that the restore of a backup has put on its bucket; set the locks that are newer"
            + " than the backup again, and then run 'leasefs retention release' on the bucket"
        : describeRetention(file);
  }

  private String describeRetention(Inode file) {
    long compliance = objectLocks.leftMillis(file, RetentionMode.COMPLIANCE);
    long left = compliance > 0 ? compliance : objectLocks.leftMillis(file);
    return "a %s retention for another %s"
        .formatted(
            compliance > 0 ? "compliance" : "governance",
            DurationText.printRoundedUp(Duration.ofMillis(left)));
  }

  private static LeaseFsException locked(FilePath path, String by) {
    return LeaseFsException.at(
        path.text(), ErrorCode.PERMISSION, ErrorReason.OBJECT_LOCKED, "is locked by " + by);
  }

  private static LeaseFsException mustCopy(FilePath path, String why) {
    return LeaseFsException.at(path.text(), ErrorCode.INVALID_ARGUMENT, ErrorReason.MUST_COPY, why);
  }
}
