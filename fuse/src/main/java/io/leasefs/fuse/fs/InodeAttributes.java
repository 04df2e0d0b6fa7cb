package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.FileHandles.PendingWrites;
import io.leasefs.client.InternalAccess;
import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.change.NamespaceClient;
import io.leasefs.common.api.PathChange;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.ErrnoException;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Reads and changes what {@code stat} shows. */
final class InodeAttributes {
  private static final long NAMELESS_NANOS = 3_000_000_000L;

  private final LeaseFs fs;
  private final NamespaceClient namespace;
  private final Lookups lookups;
  private final AttributeLeases leases;
  private final OpenFileTable openFiles;
  private final Owners owners;
  private final SparseSizes sizes;

  InodeAttributes(
      LeaseFs fs, Lookups lookups, AttributeLeases leases, OpenFileTable openFiles, Owners owners) {

    this.fs = fs;
    this.namespace = InternalAccess.namespace(fs);
    this.lookups = lookups;
    this.leases = leases;
    this.openFiles = openFiles;
    this.owners = owners;
    this.sizes = new SparseSizes(fs::dataBytes, System::nanoTime);
  }

  Stat get(Inode inode) {
    inode.confirmed = true;
    Optional<PendingWrites> pending = pending(inode);
    FileStatus status = lookups.exactStatus(inode);
    checkNotRemoved(inode, status);
    return statOf(inode, status, pending, Duration.ZERO);
  }

  /**
   * A file that another client has moved to the trash can still be found by its id. That lets a
   * running system call finish, but an NFS server must learn that its handle is stale.
   */
  private void checkNotRemoved(Inode inode, FileStatus status) {
    if (status.details().links() > 0 || inode.isUnlinked()) {
      inode.namelessSinceNanos = OptionalLong.empty();
      return;
    }
    long now = System.nanoTime();
    long since = inode.namelessSinceNanos.orElse(now);
    inode.namelessSinceNanos = OptionalLong.of(since);
    if (now - since > NAMELESS_NANOS && !openFiles.isOpen(inode.id)) {
      throw Errno.ESTALE.exception();
    }
  }

  /** Returns the attributes for a lookup, which has found this status. */
  Stat found(Inode inode, FileStatus status) {
    // Otherwise this mount may have flushed bytes between the lookup and now.
    boolean complete =
        status.isDirectory()
            || (pending(inode).isEmpty()
                && !status.lengthIncomplete()
                && lookups.isCurrent(status));
    if (complete) {
      return statOf(inode, status, Optional.empty(), leases.grantName(status));
    }
    Optional<PendingWrites> pending = pending(inode);
    FileStatus exact = lookups.exactStatus(inode);
    return statOf(inode, exact, pending, leases.grantName(status));
  }

  /** Like {@link #found}, for a name in this directory. */
  Stat foundIn(Inode directory, Inode inode, FileStatus status) {
    Stat stat = found(inode, status);
    return stat.nameValid().isPositive()
        ? stat
        : stat.withNameValid(leases.grantLeasedName(directory, status));
  }

  /** Returns the failure of a lookup that has found nothing. */
  ErrnoException missingIn(Inode directory, String name) {
    return ErrnoException.missingFor(leases.grantMissingName(directory, name));
  }

  /** Whether a listing can give the kernel these attributes to keep, and without waiting. */
  boolean suitsListing(FileStatus status) {
    return !status.isSparse()
        && !openFiles.isOpen(status.id())
        && leases.grantName(status).isPositive();
  }

  Stat created(Inode inode, FileStatus status) {
    return statOf(inode, status, pending(inode), leases.grantName(status));
  }

  /** Call it before asking the cluster. */
  private Optional<PendingWrites> pending(Inode inode) {
    return fs.handles().pendingWrites(inode.id);
  }

  /** Combines the cluster's status with this mount's unflushed writes. */
  private Stat statOf(
      Inode inode, FileStatus status, Optional<PendingWrites> pending, Duration nameValid) {
    long pendingEnd = pending.map(PendingWrites::end).orElse(0L);
    long writtenMillis = pending.map(PendingWrites::writtenMillis).orElse(Long.MIN_VALUE);
    boolean cacheable = pending.isEmpty() && pending(inode).isEmpty();
    Optional<String> link = status.details().linkTarget();
    long length = Math.max(status.lengthBytes(), pendingEnd);
    inode.shownLength = length;
    inode.shownMode = status.mode();
    if (status.details().xattrs().isApproved(Xattrs.CAPABILITY)) {
      inode.mayHaveCapabilities = true;
    }
    if (pending.isPresent()) {
      InternalAccess.timeShown(fs, status);
    }
    Duration valid = cacheable ? leases.grant(inode, status, nameValid) : Duration.ZERO;
    boolean leased = valid.isPositive() || lookups.isCurrent(status);
    boolean hasCurrentAcl = inode.acl.recordSent(status.acl(), leased, System.nanoTime());
    int mode = owners.seesAcls ? status.mode() : status.acl().narrow(status.mode());
    return new Stat(
        inode.number,
        inode.shownNumber,
        FileTypes.of(status) | (mode & Stat.PERMISSION_MASK),
        inode.isUnlinked() ? 0 : status.details().links(),
        owners.users.idOf(status.owner()),
        owners.groups.idOf(status.group()),
        FileTypes.deviceOf(status),
        link.map(target -> (long) target.getBytes(UTF_8).length).orElse(length),
        status.isSparse() ? sizes.dataBytes(inode, status, pending) : length,
        status.accessedTime(),
        pending.isPresent() ? pending.get().modifiedTime(status) : status.modifiedTime(),
        Math.max(status.details().changedMillis(), writtenMillis),
        hasCurrentAcl ? valid : Duration.ZERO,
        nameValid);
  }

  /**
   * When a write with O_DIRECT fails to make a file longer, the kernel truncates the file to the
   * length that it knows. That would remove whatever other clients have added meanwhile.
   */
  private static boolean undoesFailedWrite(Inode inode, Operations.Changes changes) {
    boolean failed = inode.failedToGrowDirectly;
    inode.failedToGrowDirectly = false;
    return failed && changes.lengthBytes().equals(OptionalLong.of(inode.shownLength));
  }

  Stat set(Inode inode, Operations.Changes changes) {
    if (undoesFailedWrite(inode, changes)) {
      return get(inode);
    }
    FileStatus applied = null;
    boolean resized = false;
    if (changes.lengthBytes().isPresent()) {
      long length = changes.lengthBytes().getAsLong();
      long pendingEnd = pending(inode).map(PendingWrites::end).orElse(0L);
      FileStatus before = lookups.exactStatus(inode);
      resized = Math.max(pendingEnd, before.lengthBytes()) != length;
      if (resized) {
        openFiles.withHandle(inode, before, handle -> resize(handle, length));
        applied = before.withLength(length);
      }
    }
    // The kernel leaves the time of a truncation to the file system, also if the length stays.
    Optional<Long> given = changes.times().modified().map(Instant::toEpochMilli);
    boolean touch = changes.touch() || (changes.lengthBytes().isPresent() && given.isEmpty());
    Optional<Long> modified =
        touch && !resized ? Optional.of(InternalAccess.files(fs).wallMillis()) : given;
    if (modified.isPresent() && pending(inode).isPresent()) {
      // Closing a writer sets the time, so that must come first.
      openFiles.withHandle(inode, lookups.status(inode), handle -> handle.data.finishWrites());
    }
    Optional<PathChange.SetOwner> owner = Optional.empty();
    if (changes.uid().isPresent() || changes.gid().isPresent()) {
      applied = lookups.status(inode);
      owner = owners.changeOf(applied, changes.uid(), changes.gid());
    }
    Optional<Integer> mode =
        changes.mode().isPresent() ? Optional.of(changes.mode().getAsInt()) : Optional.empty();
    if (mode.isPresent() && openFiles.isOpen(inode.id)) {
      // Programs that unpack files set the mode with which they have just created them.
      mode = mode.filter(wanted -> wanted != lookups.status(inode).mode());
    }
    // The mode goes first, so that the new owner's file never has the setuid bit.
    List<PathChange> steps = new ArrayList<>();
    if (mode.isPresent() || modified.isPresent() || changes.times().exceedsMillis()) {
      steps.add(new PathChange.SetAttributes(Optional.empty(), mode, modified));
    }
    if (changes.times().exceedsMillis()) {
      steps.add(new PathChange.SetTimes(changes.times()));
    }
    owner.ifPresent(steps::add);
    if (!steps.isEmpty()) {
      applied = Waits.change(namespace.change(inode.id, inode.path, steps));
    }
    return applied == null ? get(inode) : afterChange(inode, applied);
  }

  private static void resize(OpenHandle handle, long length) {
    handle.checkLocks();
    handle.data.setLength(length);
  }

  /**
   * A change that was applied must not fail, so if the file is gone or the cluster silent by now,
   * the answer is what the change itself returned. The kernel does not cache that.
   */
  Stat afterChange(Inode inode, FileStatus applied) {
    try {
      return get(inode);
    } catch (LeaseFsException | ErrnoException failure) {
      PendingWrites own = pending(inode).orElse(new PendingWrites(0, Long.MIN_VALUE));
      long known = Math.max(own.end(), applied.lengthIncomplete() ? inode.shownLength : 0);
      return statOf(
          inode,
          applied,
          Optional.of(new PendingWrites(known, own.writtenMillis())),
          Duration.ZERO);
    }
  }
}
