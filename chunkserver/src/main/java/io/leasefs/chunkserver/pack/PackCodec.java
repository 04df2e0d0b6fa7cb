package io.leasefs.chunkserver.pack;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The format of packs and their index files, version 1. Numbers are big-endian, checksums CRC32C.
 *
 * <pre>
 * pack   = record*
 * record = entry state crc:u32 content? origin?     crc covers state; checksum covers content
 * index  = entry*                           entry n describes record n
 * entry  = format:u8 flags:u8 pack:i32 slot:i32 offset:i32 stateBytes:i32
 *          handle:i64 file:i64 capacity:i64 replica:i64 promised:i64 accepted:i64 serial:i64
 *          sealSerial:i64 length:i64 checksum:u32 originBytes:u16 origin? zeros crc:u32
 *                                                                                    128 bytes
 * flags  = 1 synced, 2 uncertain, 4 content is packed, 8 deleted (in the index only)
 * </pre>
 *
 * <p>An index entry never crosses a sector, so it can be overwritten atomically. An origin that
 * does not fit in the entry ends the record, and has a checksum of its own.
 */
final class PackCodec {
  static final int ENTRY_BYTES = 128;

  private static final int MAX_INLINE_ORIGIN = 28;
  private static final int FORMAT = 1;
  private static final int SYNCED = 1;
  private static final int UNCERTAIN = 2;
  private static final int PACKED = 4;
  private static final int DELETED = 8;

  /** One position of an index file. */
  record Slot(PackEntry entry, boolean deleted) {}

  private PackCodec() {}

  static ByteBuffer encode(Slot slot) {
    PackEntry entry = slot.entry();
    SealedSummary summary = entry.summary();
    ByteBuffer to = ByteBuffer.allocate(ENTRY_BYTES);
    to.put((byte) FORMAT).put((byte) (flags(summary) | (slot.deleted() ? DELETED : 0)));
    to.putInt(entry.pack()).putInt(entry.slot()).putInt(entry.offset()).putInt(entry.stateBytes());
    to.putLong(entry.handle().value()).putLong(summary.spec().file().value());
    to.putLong(summary.spec().capacityBytes()).putLong(summary.replica().value());
    to.putLong(summary.promised()).putLong(summary.accepted()).putLong(summary.serial());
    to.putLong(summary.seal().serial()).putLong(summary.seal().lengthBytes());
    to.putInt(summary.seal().checksum());
    to.putShort((short) summary.spec().origin().length());
    if (trailerBytes(summary) == 0) {
      to.put(summary.spec().origin().toBytes());
    }
    int crcAt = ENTRY_BYTES - Integer.BYTES;
    return to.putInt(crcAt, Crc32c.of(to.slice(0, crcAt))).clear();
  }

  /**
   * Decodes an entry, or returns null if it is corrupt or belongs to another position.
   *
   * @throws LeaseFsException if it is of a newer format
   */
  static @Nullable Slot decode(ByteBuffer from, int pack, int slot) {
    if (!endsWithChecksum(from)) {
      return null;
    }
    int format = Byte.toUnsignedInt(from.get());
    if (format > FORMAT) {
      throw invalid(
          "pack " + pack + " has format " + format + "; this server reads format " + FORMAT,
          "start the LeaseFS version that wrote it, or a newer one");
    }
    int flags = from.get();
    if (from.getInt() != pack || from.getInt() != slot) {
      return null;
    }
    try {
      PackEntry entry = readEntry(from, flags, pack, slot);
      return hasPossibleSizes(entry) ? new Slot(entry, (flags & DELETED) != 0) : null;
    } catch (IllegalArgumentException impossibleValue) {
      return null;
    }
  }

  private static boolean hasPossibleSizes(PackEntry entry) {
    long length = entry.summary().seal().lengthBytes();
    return entry.offset() >= 0
        && entry.stateBytes() >= Integer.BYTES
        && length >= 0
        && length <= ChunkSpec.MAX_CAPACITY
        && length + entry.stateBytes() + ENTRY_BYTES + trailerBytes(entry.summary())
            <= Integer.MAX_VALUE;
  }

  private static PackEntry readEntry(ByteBuffer from, int flags, int pack, int slot) {
    int offset = from.getInt();
    int stateBytes = from.getInt();
    SealedSummary summary =
        new SealedSummary(
            new ChunkSpec(
                new ChunkHandle(from.getLong()),
                new FileId(from.getLong()),
                from.getLong(),
                durability(flags)),
            new ReplicaId(from.getLong()),
            from.getLong(),
            from.getLong(),
            from.getLong(),
            new ChunkSeal(from.getLong(), from.getLong(), from.getInt()),
            isUncertain(flags),
            isPacked(flags));
    int originBytes = from.getShort();
    // Zeros stand in for a trailer until the pack has read it.
    ByteBuffer origin = originBytes > MAX_INLINE_ORIGIN ? ByteBuffer.allocate(originBytes) : from;
    return new PackEntry(summary, pack, slot, offset, stateBytes)
        .withOrigin(ChunkOrigin.read(origin, originBytes));
  }

  /** The length of the origin if it ends the record; otherwise 0. */
  static int trailerBytes(SealedSummary summary) {
    int length = summary.spec().origin().length();
    return length > MAX_INLINE_ORIGIN ? length : 0;
  }

  /** Whether the last four bytes are the checksum of the others. */
  static boolean endsWithChecksum(ByteBuffer bytes) {
    int crcAt = bytes.limit() - Integer.BYTES;
    return Crc32c.of(bytes.slice(0, crcAt)) == bytes.getInt(crcAt);
  }

  static int flags(SealedSummary summary) {
    return (summary.spec().durability() == Durability.SYNCED ? SYNCED : 0)
        | (summary.uncertain() ? UNCERTAIN : 0)
        | (summary.packed() ? PACKED : 0);
  }

  static Durability durability(int flags) {
    return (flags & SYNCED) != 0 ? Durability.SYNCED : Durability.REPLICATED;
  }

  static boolean isUncertain(int flags) {
    return (flags & UNCERTAIN) != 0;
  }

  static boolean isPacked(int flags) {
    return (flags & PACKED) != 0;
  }
}
