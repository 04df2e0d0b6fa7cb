package io.leasefs.common.model;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.Set;

/**
 * A FIFO, socket or device. It is stored as an empty file with one extended attribute.
 *
 * @param type the type bits of its POSIX mode
 */
public record SpecialFile(int type, long device) {
  /** The character device 0:0, which marks a name as deleted in a layer of overlayfs. */
  public static final SpecialFile WHITEOUT = new SpecialFile(0020000, 0);

  private static final String XATTR = "system.leasefs.node";
  private static final int BYTES = Integer.BYTES + Long.BYTES;

  /** FIFO, character device, block device and socket. */
  private static final Set<Integer> TYPES = Set.of(0010000, 0020000, 0060000, 0140000);

  /** Empty for other types. */
  public static Optional<SpecialFile> of(int type, long device) {
    return TYPES.contains(type) ? Optional.of(new SpecialFile(type, device)) : Optional.empty();
  }

  public static Optional<SpecialFile> of(Xattrs xattrs) {
    return xattrs
        .get(XATTR)
        .filter(value -> value.length == BYTES)
        .map(ByteBuffer::wrap)
        .flatMap(value -> of(value.getInt(), value.getLong()));
  }

  public Xattrs toXattrs() {
    return Xattrs.NONE.with(XATTR, ByteBuffer.allocate(BYTES).putInt(type).putLong(device).array());
  }
}
