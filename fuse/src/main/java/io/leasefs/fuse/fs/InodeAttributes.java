package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/** Reads and changes what {@code stat} shows. */
final class InodeAttributes {
  private final LeaseFs fs;
  private final Lookups lookups;
  private final AttributeLeases leases;
  private final OpenFileTable openFiles;
  private final Owners owners;

  InodeAttributes(
      LeaseFs fs, Lookups lookups, AttributeLeases leases, OpenFileTable openFiles, Owners owners) {
    this.fs = fs;
    this.lookups = lookups;
    this.leases = leases;
    this.openFiles = openFiles;
    this.owners = owners;
  }

  Stat get(Inode inode) {
    inode.confirmed = true;
    return fetch(inode);
  }

  /** Returns the attributes for a lookup, which has found this status. */
  Stat found(Inode inode, FileStatus status) {
    // Otherwise this mount may have flushed bytes between the lookup and now.
    boolean complete =
        status.isDirectory() || (pendingEnd(inode.id) == 0 && lookups.isCurrent(status));
    return complete ? statOf(inode, status, 0) : fetch(inode);
  }

  private Stat fetch(Inode inode) {
    long pendingEnd = pendingEnd(inode.id);
    return statOf(inode, lookups.status(inode), pendingEnd);
  }

  /** Returns the end of a file's unflushed bytes. Call it before asking the cluster. */
  private long pendingEnd(FileId file) {
    return openFiles.find(file).map(OpenFile::pendingEnd).orElse(0L);
  }

  /** Combines the cluster's status with this mount's unflushed writes. */
  Stat statOf(Inode inode, FileStatus status, long pendingEnd) {
    OpenFile writing = openFiles.find(inode.id).filter(OpenFile::isWriting).orElse(null);
    long writtenMillis = writing == null ? Long.MIN_VALUE : writing.writtenMillis();
    Optional<String> link = status.details().linkTarget();
    return new Stat(
        inode.number,
        FileTypes.of(status) | (status.mode() & Stat.PERMISSION_MASK),
        inode.isUnlinked() ? 0 : 1,
        owners.users.idOf(status.owner()),
        owners.groups.idOf(status.group()),
        FileTypes.deviceOf(status),
        link.map(target -> (long) target.getBytes(UTF_8).length)
            .orElse(Math.max(status.lengthBytes(), pendingEnd)),
        Math.max(status.modifiedMillis(), writtenMillis),
        Math.max(status.details().changedMillis(), writtenMillis),
        writing == null ? leases.grant(inode, status) : Duration.ZERO);
  }

  Stat set(Inode inode, Operations.Changes changes) {
    boolean resized =
        changes.lengthBytes().isPresent() && resize(inode, changes.lengthBytes().getAsLong());
    OptionalLong modified =
        changes.touch() && !resized
            ? OptionalLong.of(System.currentTimeMillis())
            : changes.modifiedMillis();
    if (modified.isPresent()) {
      // Closing a writer sets the time, so that must come first.
      openFiles.find(inode.id).ifPresent(file -> file.runRecordingFailure(FileWrites::close));
    }
    if (changes.uid().isPresent() || changes.gid().isPresent()) {
      owners.change(lookups.status(inode), changes.uid(), changes.gid());
    }
    Optional<Integer> mode = changes.mode().stream().boxed().findFirst();
    if (mode.isPresent() && openFiles.find(inode.id).isPresent()) {
      // Programs that unpack files set the mode with which they have just created them.
      mode = mode.filter(wanted -> wanted != lookups.status(inode).mode());
    }
    if (mode.isPresent() || modified.isPresent()) {
      fs.setAttributes(
          inode.address(),
          new MasterApi.Attributes(Optional.empty(), mode, modified.stream().boxed().findFirst()));
    }
    return get(inode);
  }

  /** Returns whether the length has changed, and with it the modification time. */
  private boolean resize(Inode inode, long length) {
    long pendingEnd = pendingEnd(inode.id);
    if (Math.max(pendingEnd, lookups.status(inode).lengthBytes()) == length) {
      return false;
    }
    FileHandle handle = openFiles.open(inode, null);
    try {
      handle.change(writes -> writes.resize(length, false));
    } finally {
      openFiles.release(handle);
    }
    return true;
  }
}
