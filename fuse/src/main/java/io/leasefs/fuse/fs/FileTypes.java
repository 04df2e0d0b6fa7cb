package io.leasefs.fuse.fs;

import io.leasefs.common.model.FileStatus;
import io.leasefs.common.model.Xattrs;
import io.leasefs.fuse.kernel.Stat;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;

/**
 * The POSIX types of the cluster's entries. A FIFO, socket or device is an empty file whose type
 * and device number are in an extended attribute.
 */
final class FileTypes {
  private static final String SPECIAL = "system.leasefs.node";
  private static final int SPECIAL_BYTES = Integer.BYTES + Long.BYTES;

  /** FIFO, character device, block device and socket. */
  private static final Set<Integer> SPECIAL_TYPES = Set.of(0010000, 0020000, 0060000, 0140000);

  private FileTypes() {}

  /** Returns the type bits of the mode. */
  static int of(FileStatus status) {
    if (status.isDirectory()) {
      return Stat.DIRECTORY;
    }
    if (status.details().linkTarget().isPresent()) {
      return Stat.SYMLINK;
    }
    return special(status).map(node -> node.getInt(0)).orElse(Stat.REGULAR);
  }

  static long deviceOf(FileStatus status) {
    return special(status).map(node -> node.getLong(Integer.BYTES)).orElse(0L);
  }

  /** Returns the attributes that give a new file this type. */
  static Xattrs xattrsFor(int type, long device) {
    byte[] node = ByteBuffer.allocate(SPECIAL_BYTES).putInt(type).putLong(device).array();
    return SPECIAL_TYPES.contains(type) ? Xattrs.NONE.with(SPECIAL, node) : Xattrs.NONE;
  }

  private static Optional<ByteBuffer> special(FileStatus status) {
    return status
        .details()
        .xattrs()
        .get(SPECIAL)
        .map(ByteBuffer::wrap)
        .filter(node -> node.capacity() == SPECIAL_BYTES && SPECIAL_TYPES.contains(node.getInt(0)));
  }
}
