package io.leasefs.master.state;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.ErrorReason;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.Feature;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.PublishOptions;
import io.leasefs.common.model.Retention;
import io.leasefs.common.model.VersionId;
import io.leasefs.master.state.access.FileAccess;
import io.leasefs.master.state.bucket.ObjectLockGuard;
import io.leasefs.master.state.bucket.ObjectLocks;
import io.leasefs.master.state.inode.Inode;
import io.leasefs.master.state.namespace.Namespace;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;

/** Sets the retentions and legal holds that clients ask for. A rejection has changed nothing. */
public final class ObjectLockApplier {
  /** The longest retention. Leaders have a lower limit of their own for COMPLIANCE. */
  public static final Duration MAX = Duration.ofDays(200 * 366);

  private final Namespace namespace;
  private final ObjectLocks locks;
  private final ObjectLockGuard guard;

  ObjectLockApplier(Namespace namespace) {
    this.namespace = namespace;
    this.locks = namespace.objectLocks;
    this.guard = namespace.lockGuard;
  }

  /** The longer of two durations, so that one clock that is ahead cannot shorten a retention. */
  public static long millisOf(Retention retention, long clientMillis, long leaderMillis) {
    long now = clientMillis > 0 ? Math.min(clientMillis, leaderMillis) : leaderMillis;
    return retention.until().toEpochMilli() - now;
  }

  Inode setRetention(FilePath path, PathChange.SetRetention set, ChangeContext in) {
    FileAccess access = namespace.accessByName(in.call().caller());
    Inode entry = requireVersion(path, set.version(), access);
    Inode file = entry.named();
    set.retention().ifPresent(it -> checkDuration(path, it, set.clientMillis(), in.wallMillis()));
    if (set.retention().isPresent()) {
      checkSettled(path, file);
    }
    if (guard.weakens(file, set.retention())) {
      guard.checkRetentionMayEnd(path, file, set.bypassGovernance() ? access : null);
      locks.endRetention(file);
    }
    set.retention().ifPresent(it -> retain(file, it, set.clientMillis(), in.wallMillis()));
    return entry;
  }

  Inode setLegalHold(FilePath path, PathChange.SetLegalHold set, ChangeContext in) {
    FileAccess access = namespace.accessByName(in.call().caller());
    if (!set.on() && set.version().isEmpty() && namespace.has(Feature.HOLDS_AFTER_RESTORE)) {
      access.check(path, 0);
      if (namespace.lookup.findOrNull(path) instanceof Inode.Directory bucket
          && namespace.buckets.of(bucket).objectLock()) {
        return releaseBucket(path, bucket, access);
      }
    }
    Inode entry = requireVersion(path, set.version(), access);
    Inode file = entry.named();
    if (set.on()) {
      checkSettled(path, file);
    }
    locks.setLegalHold(file, set.on());
    return entry;
  }

  /**
   * Ends the hold of a restore. That may stand for a compliance retention, which binds the owner.
   */
  private Inode releaseBucket(FilePath path, Inode.Directory bucket, FileAccess access) {
    if (!access.isUnrestricted()) {
      throw access.denied(path, "is not an administrator");
    }
    locks.release(bucket);
    return bucket;
  }

  /** Makes a move, and locks the file as its options or its new bucket ask. */
  Inode publish(FilePath from, PathChange.Publish to, ChangeContext in, Supplier<Inode> move) {
    PublishOptions options = to.options();
    boolean retained = false;
    if (!options.lock().isNone()) {
      Inode.File file = namespace.lookup.requireRegularFile(from);
      checkOptions(to.target(), options, in.wallMillis());
      FileAccess access = namespace.accessByName(in.call().caller());
      if (!access.owns(file)) {
        access.require(from, file, FileMode.WRITE);
      }
      checkSettled(from, file);
      Optional<Retention> retention = options.lock().retention();
      if (retention.isPresent() && guard.weakens(file, retention)) {
        guard.checkRetentionMayEnd(from, file, null);
      }
      retained = locks.leftMillis(file) > 0;
    }
    Inode entry = move.get();
    published(entry, options, retained, in.wallMillis());
    return entry;
  }

  /** Checks the lock that a close asks for. The file must have no opening but the closing one. */
  void checkClose(Inode.File file, FilePath target, PublishOptions options, long wallMillis) {
    checkOptions(target, options, wallMillis);
    FileId id = new FileId(file.id);
    if (!options.lock().isNone() && namespace.writers.openings(id).size() > 1) {
      namespace.writers.checkNoWriter(namespace.lookup.pathOf(file), id);
    }
  }

  /** Checks the lock that a put, a close or a publish asks for, if any. */
  void checkOptions(FilePath target, PublishOptions options, long wallMillis) {
    if (!options.lock().isNone()) {
      checkBucket(target);
      options
          .lock()
          .retention()
          .ifPresent(it -> checkDuration(target, it, options.clientMillis(), wallMillis));
    }
  }

  /** Follows {@link #checkOptions}, once a new file is in its place. */
  void published(Inode.File file, PublishOptions options, long wallMillis) {
    published(file, options, /* retained= */ false, wallMillis);
  }

  private void published(Inode entry, PublishOptions options, boolean retained, long wallMillis) {
    Inode.File file = (Inode.File) entry.named();
    if (options.lock().retention().isPresent()) {
      if (!retained) {
        locks.endRetention(file); // The bucket has just given it the default.
      }
      retain(file, options.lock().retention().get(), options.clientMillis(), wallMillis);
    }
    if (options.lock().legalHold()) {
      locks.setLegalHold(file, /* on= */ true);
    } else if (options.lock().holdReleased()) {
      locks.showReleased(file);
    }
    locks.placed(entry, wallMillis);
  }

  private void retain(Inode file, Retention retention, long clientMillis, long wallMillis) {
    locks.retain(file, retention, millisOf(retention, clientMillis, wallMillis));
  }

  /**
   * Returns the entry of a version that the caller may write. A directory must be named by its id,
   * so that nobody locks one in the belief that this protects its files.
   */
  private Inode requireVersion(FilePath path, Optional<VersionId> version, FileAccess access) {
    access.check(path, 0);
    checkBucket(path);
    Inode entry =
        namespace.has(Feature.DIRECTORY_LOCKS)
                && namespace.lookup.findOrNull(path) instanceof Inode.Directory directory
                && version.equals(Optional.of(VersionId.of(new FileId(directory.id))))
                && namespace.buckets.bucketOf(directory) != null
            ? directory
            : namespace.versions.requireVersion(path, version, access);
    access.require(path, entry.named(), FileMode.WRITE);
    return entry;
  }

  private void checkBucket(FilePath path) {
    Inode.Directory bucket = namespace.buckets.bucketOf(path);
    if (bucket == null || !namespace.buckets.of(bucket).objectLock()) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          ErrorReason.NO_OBJECT_LOCK,
          "is not in a bucket with object lock");
    }
  }

  /** A former writer can still change a chunk until it is sealed. */
  private void checkSettled(FilePath path, Inode file) {
    namespace.writers.checkNoWriter(path, new FileId(file.id));
    if (!locks.unsettledChunks(file).isEmpty()) {
      throw LeaseFsException.at(path.text(), ErrorCode.BUSY, "is still being closed");
    }
  }

  private static void checkDuration(
      FilePath path, Retention retention, long clientMillis, long wallMillis) {
    long millis = millisOf(retention, clientMillis, wallMillis);
    if (millis <= 0 || millis > MAX.toMillis()) {
      throw LeaseFsException.at(
          path.text(),
          ErrorCode.INVALID_ARGUMENT,
          "a retention must end in the next 200 years, not at " + retention.until());
    }
  }
}
