package io.leasefs.master.log.ratis;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.zip.CRC32C;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Truncates a partial append that a power failure left at the end of the log. It was never fsynced,
 * so it was never acknowledged. Any other unreadable data is reported as corruption.
 *
 * <p>Neither of Ratis' policies does this: one silently ends the log at any corruption, and with
 * the other a torn append keeps the master from starting. Ratis also mistakes valid entries for
 * part of a torn one if a corrupt length points beyond the end of the file. The open segment is
 * therefore checked before Ratis reads it. Its format in Ratis 3 is:
 *
 * <pre>
 * segment = "RaftLog1" frame* zero*      ; preallocated with zeros
 * frame   = length entry crc             ; length of the entry, as a varint
 *                                        ; crc: u32, CRC32C of length and entry
 * entry   = 08 term 10 index ..          ; protobuf; the first one's index, 0, is left out
 * </pre>
 *
 * An invalid frame is torn if no valid frame follows it and part of it was never written: the file
 * ends inside it, or it is all zeros in some sector, the smallest unit that a disk writes. An
 * invalid frame with data in every sector is corrupt, because it may have been acknowledged.
 */
public final class TornTail {
  private static final Logger logger = LoggerFactory.getLogger(TornTail.class);
  private static final byte[] HEADER = "RaftLog1".getBytes(StandardCharsets.US_ASCII);
  private static final int SECTOR = 512;
  private static final int CRC_BYTES = 4;

  private final byte[] bytes;

  private TornTail(byte[] bytes) {
    this.bytes = bytes;
  }

  /**
   * Truncates the open segment in the log directory if its end is torn, and makes the rest durable.
   * The caller must have exclusive use of the directory.
   *
   * @throws LeaseFsException CORRUPT, having changed nothing, if the segment is corrupt
   */
  public static void cut(Path folder) throws IOException {
    for (Path file : LogDirectory.files(folder)) {
      if (LogDirectory.isOpenSegment(file)) {
        cutSegment(file);
      }
    }
  }

  /** The number of complete entries in an open segment; empty if it is corrupt. */
  static OptionalInt entries(byte[] segment) {
    TornTail tail = new TornTail(segment);
    try {
      OptionalInt _ = tail.torn();
    } catch (LeaseFsException e) {
      return OptionalInt.empty();
    }
    int count = 0;
    for (int at = tail.frameEnd(HEADER.length); at > 0; at = tail.frameEnd(at)) {
      count++;
    }
    return OptionalInt.of(count);
  }

  /**
   * What can be read of a segment.
   *
   * @param entries all intact entries; where one is damaged, their indexes have a gap
   * @param endsCorrupt whether anything but zeros or a torn append follows the last of them
   */
  record Content(List<ByteBuffer> entries, boolean endsCorrupt) {}

  static Content content(byte[] segment) {
    TornTail tail = new TornTail(segment);
    List<ByteBuffer> entries = new ArrayList<>();
    int end = HEADER.length;
    for (int at = tail.nextFrame(end); at > 0; at = tail.nextFrame(end)) {
      int entry = tail.numberEnd(at);
      end = tail.frameEnd(at);
      entries.add(ByteBuffer.wrap(segment, entry, end - CRC_BYTES - entry));
    }
    return new Content(entries, !tail.isZero(end, segment.length) && !tail.isPartlyWritten(end));
  }

  private static void cutSegment(Path segment) throws IOException {
    byte[] bytes = Files.readAllBytes(segment);
    OptionalInt end;
    try {
      end = tornAt(bytes);
    } catch (LeaseFsException e) {
      throw new LeaseFsException(
          ErrorCode.CORRUPT,
          "operation log in " + segment + " cannot be read: " + e.getMessage(),
          null,
          e);
    }
    // Ratis counts all that it reads as synced. After a failed fsync, Linux keeps the pages
    // readable but marks them as clean, so they must be written again.
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      ByteBuffer intact = ByteBuffer.wrap(bytes, 0, end.orElse(bytes.length));
      file.truncate(intact.limit());
      while (intact.hasRemaining()) {
        file.write(intact);
      }
      file.force(/* metaData= */ true);
    }
    if (end.isEmpty()) {
      return;
    }
    logger.warn(
        "truncated an unacknowledged partial append at the end of the log file={} at={} bytes={}",
        segment,
        end.getAsInt(),
        bytes.length - end.getAsInt());
  }

  /**
   * The offset of the torn frame. Empty if the segment is intact, or ends inside its header, which
   * Ratis repairs itself.
   *
   * @throws LeaseFsException CORRUPT if the segment is corrupt
   */
  static OptionalInt tornAt(byte[] segment) {
    return new TornTail(segment).torn();
  }

  private OptionalInt torn() {
    if (bytes.length < HEADER.length
        || !Arrays.equals(bytes, 0, HEADER.length, HEADER, 0, HEADER.length)) {
      return OptionalInt.empty();
    }
    int at = HEADER.length;
    for (int next = frameEnd(at); next > 0; next = frameEnd(at)) {
      at = next;
    }
    if (isZero(at, bytes.length)) {
      return OptionalInt.empty();
    }
    int later = nextFrame(at);
    if (later > 0) {
      throw damaged(at, "valid entries follow at byte " + later);
    }
    if (!isPartlyWritten(at)) {
      throw damaged(at, "it is the last one, and all of it was written");
    }
    return OptionalInt.of(at);
  }

  private static LeaseFsException damaged(int at, String why) {
    return new LeaseFsException(
        ErrorCode.CORRUPT, "the entry at byte " + at + " is damaged: " + why);
  }

  /** The offset of the first valid frame at or after this offset, or 0 if there is none. */
  private int nextFrame(int from) {
    for (int at = from; at < bytes.length; at++) {
      if ((at == from || mayBeFrame(at)) && frameEnd(at) > 0) {
        return at;
      }
    }
    return 0;
  }

  /** The end of the valid frame that starts at this offset, or 0 if there is none. */
  private int frameEnd(int at) {
    int entry = numberEnd(at);
    if (entry == 0 || bytes[at] == 0) {
      return 0;
    }
    long end = entry + number(at, entry);
    if (end + CRC_BYTES > bytes.length) {
      return 0;
    }
    CRC32C crc = new CRC32C();
    crc.update(bytes, at, (int) end - at);
    return ByteBuffer.wrap(bytes).getInt((int) end) == (int) crc.getValue()
        ? (int) end + CRC_BYTES
        : 0;
  }

  /**
   * A cheap test that avoids computing a checksum at every offset. Not for the log's first entry.
   */
  private boolean mayBeFrame(int at) {
    int entry = numberEnd(at);
    if (entry == 0 || entry >= bytes.length || bytes[entry] != 0x08) {
      return false;
    }
    int index = numberEnd(entry + 1);
    return index > 0 && index < bytes.length && bytes[index] == 0x10;
  }

  /** The end of the varint that starts at this offset, or 0 if there is none. */
  private int numberEnd(int at) {
    for (int i = at; i < bytes.length && i < at + 10; i++) {
      if (bytes[i] >= 0) {
        return i + 1;
      }
    }
    return 0;
  }

  /**
   * Decodes a length. A varint that is unterminated or longer than four bytes is not a valid one.
   */
  private long number(int at, int end) {
    long value = 0;
    for (int i = end - 1; i >= at; i--) {
      value = (value << 7) | (bytes[i] & 0x7f);
    }
    return end == 0 || end - at > 4 ? Integer.MAX_VALUE : value;
  }

  /** Whether part of this invalid frame was never written. */
  private boolean isPartlyWritten(int at) {
    int entry = numberEnd(at);
    long end = bytes[at] == 0 ? lastByte() + 1 : entry + number(at, entry) + CRC_BYTES;
    if (end > bytes.length) {
      return lastByte() == bytes.length - 1; // if zeros follow, the length is corrupt
    }
    if (!isZero((int) end, bytes.length)) {
      return false; // more data follows, which is also invalid
    }
    for (int from = at; from < end; from = nextSector(from)) {
      if (isZero(from, (int) Math.min(end, nextSector(from)))) {
        return true;
      }
    }
    return false;
  }

  private static int nextSector(int at) {
    return (at / SECTOR + 1) * SECTOR;
  }

  private int lastByte() {
    int last = bytes.length - 1;
    while (last >= 0 && bytes[last] == 0) {
      last--;
    }
    return last;
  }

  private boolean isZero(int from, int to) {
    for (int i = from; i < to; i++) {
      if (bytes[i] != 0) {
        return false;
      }
    }
    return true;
  }
}
