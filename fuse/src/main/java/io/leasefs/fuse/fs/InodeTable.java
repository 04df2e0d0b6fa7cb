package io.leasefs.fuse.fs;

import io.leasefs.common.model.FileId;
import io.leasefs.common.model.FileStatus;
import io.leasefs.fuse.kernel.Errno;
import io.leasefs.fuse.kernel.Operations;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/** The inodes to which the kernel holds references. The kernel bounds their number. */
final class InodeTable {
  private final Map<Long, Inode> inodes = new ConcurrentHashMap<>();
  private final FileId root;
  private final Consumer<Inode> onForgotten;

  InodeTable(FileStatus root, Consumer<Inode> onForgotten) {
    this.onForgotten = onForgotten;
    this.root = root.id();
    reference(root);
  }

  /** An inode's number follows from its id, so it is the same in every mount. */
  long numberOf(FileId id) {
    return id.equals(root) ? Operations.ROOT : id.value() + Operations.ROOT + 1;
  }

  Inode get(long number) {
    Inode inode = inodes.get(number);
    if (inode == null) {
      throw Errno.ESTALE.exception();
    }
    return inode;
  }

  Optional<Inode> find(FileId id) {
    return Optional.ofNullable(inodes.get(numberOf(id)));
  }

  /** Adds a reference to the inode with this status. */
  synchronized Inode reference(FileStatus status) {
    Inode inode = inodes.computeIfAbsent(numberOf(status.id()), n -> new Inode(n, status));
    inode.references++;
    return inode;
  }

  synchronized void forget(long number, long references) {
    Inode inode = inodes.get(number);
    if (inode != null && number != Operations.ROOT) {
      inode.references -= references;
      if (inode.references <= 0) {
        inodes.remove(number);
        onForgotten.accept(inode);
      }
    }
  }
}
