package io.leasefs.fuse.fs;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.blocking.Waits;
import io.leasefs.client.delegation.DelegationClient;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import io.leasefs.fuse.kernel.Stat;
import java.util.List;
import java.util.Optional;

/**
 * Finds the inode of a file handle, which the kernel may have forgotten or an earlier mount may
 * have issued. Ids are never reused, but can be guessed: whatever the mount's identity cannot reach
 * from the mount's root is stale.
 */
final class ExportedInodes {
  private static final int MAX_ATTEMPTS = 10;

  private record Entry(FileId directory, FileStatus status) {}

  private final LeaseFs fs;
  private final DelegationClient delegations;
  private final InodeTable inodes;
  private final Lookups lookups;
  private final InodeAttributes attributes;

  ExportedInodes(
      LeaseFs fs,
      DelegationClient delegations,
      InodeTable inodes,
      Lookups lookups,
      InodeAttributes attributes) {
    this.fs = fs;
    this.delegations = delegations;
    this.inodes = inodes;
    this.lookups = lookups;
    this.attributes = attributes;
  }

  /** Adds a reference to the inode. */
  Stat lookUp(long number) {
    Entry entry = locate(inodes.idOf(number));
    Inode inode = inodes.reference(entry.status());
    inode.parentNumber = inodes.numberOf(entry.directory());
    try {
      return attributes.found(inode, entry.status());
    } catch (RuntimeException failure) {
      inodes.forget(number, 1);
      throw failure;
    }
  }

  /** Adds a reference to the parent. The root is its own. */
  Stat lookUpParent(long number) {
    return lookUp(inodes.numberOf(locate(inodes.idOf(number)).directory()));
  }

  /** Paths can change between two lookups, so the entry is confirmed from the root's id. */
  private Entry locate(FileId id) {
    Inode root = inodes.get(Operations.ROOT);
    if (id.equals(root.id)) {
      return new Entry(id, lookups.status(root));
    }
    Waits.join(delegations.settle(id));
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      FilePath path = find(FilePath.ofId(id)).orElseThrow(Errno.ESTALE::exception).path();
      FilePath top = lookups.status(root).path();
      // Deleted files and unfinished puts have hidden names.
      if (path.equals(top)
          || !path.isWithin(top)
          || path.name().startsWith(FilePath.HIDDEN_PREFIX)
          || path.anchor().isPresent()) {
        break;
      }
      FilePath parent = FilePath.ofId(root.id);
      List<String> names = path.parent().names();
      for (String name : names.subList(top.names().size(), names.size())) {
        parent = parent.child(name);
      }
      Optional<Entry> entry = find(parent).flatMap(directory -> entry(directory.id(), path.name()));
      if (entry.isPresent() && entry.get().status().id().equals(id)) {
        return entry.get();
      }
    }
    throw Errno.ESTALE.exception();
  }

  private Optional<Entry> entry(FileId directory, String name) {
    return find(FilePath.ofId(directory).child(name)).map(found -> new Entry(directory, found));
  }

  private Optional<FileStatus> find(FilePath path) {
    return Lookups.ifPresent(() -> fs.stat(path.text()));
  }
}
