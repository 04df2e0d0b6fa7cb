package io.leasefs.client.disk;

import com.google.common.io.Closer;
import io.leasefs.common.checksum.Crc32c;
import io.leasefs.common.edge.Disk;
import io.leasefs.common.edge.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The unit in which the cache is evicted: an append-only file of data, and one of index entries
 * (docs/internals/formats.md). Nothing is synced, so either file may hold anything after a crash.
 * Each block's checksum covers its key, so a block is never taken for another.
 *
 * <p>Its methods block. Any thread may read, and one at a time may do the rest.
 */
final class Segment {
  private static final int BLOCK_BYTES = 16 << 10;
  private static final int STORED_BLOCK_BYTES = BLOCK_BYTES + Integer.BYTES;
  private static final int ENTRY_BYTES = Key.BYTES + 3 * Integer.BYTES;

  /** What the file system may add by rounding up the lengths of two files. */
  static final int OVERHEAD_BYTES = 8 << 10;

  /** A segment takes no further extent once it has this many, which bounds its index file. */
  static final int MAX_EXTENTS = 16_384;

  /** A range of a content, which begins at this position of a segment's data. */
  record Extent(Key key, int length, Segment segment, int position) {
    long end() {
      return key.offset() + length;
    }
  }

  /** The wall time of its creation, in milliseconds. */
  final long number;

  final List<Extent> extents = new ArrayList<>();
  private final Disk disk;
  private final Closer openFiles = Closer.create();
  private int dataBytes;
  private @Nullable Appending appending;

  /** The files, while they are open for {@link #append}. */
  private record Appending(DiskFile data, DiskFile index) {}

  // Guarded by the cache's ExtentTable.
  long chargedBytes;
  long usedAtMillis;
  long usedAtTraffic;
  long recentHitBytes;

  Segment(Disk disk, long number) {
    this.disk = disk;
    this.number = number;
  }

  /** Returns the numbers of the segments of which the disk has either file, oldest first. */
  static long[] list(Disk disk) throws IOException {
    return disk.list("").stream()
        .filter(name -> name.matches("[1-9][0-9]{0,17}\\.(data|index)"))
        .mapToLong(name -> Long.parseLong(name.substring(0, name.indexOf('.'))))
        .distinct()
        .sorted()
        .toArray();
  }

  /** The disk space that an extent of this length takes. */
  static int storedBytes(int length) {
    return withChecksums(length) + ENTRY_BYTES;
  }

  private static int withChecksums(int length) {
    return length + (length + BLOCK_BYTES - 1) / BLOCK_BYTES * Integer.BYTES;
  }

  /** Reads the intact entries into {@link #extents}, and returns the size of both files. */
  long load() throws IOException {
    try (DiskFile data = disk.open(number + ".data", false);
        DiskFile index = disk.open(number + ".index", false)) {
      ByteBuffer entries =
          ByteBuffer.allocate((int) Math.min(index.size(), MAX_EXTENTS * ENTRY_BYTES));
      index.read(entries, 0);
      entries.flip();
      while (entries.remaining() >= ENTRY_BYTES) {
        int checksum = Crc32c.of(entries.slice(entries.position(), ENTRY_BYTES - Integer.BYTES));
        Key key = new Key(entries.getLong(), entries.getLong(), entries.getLong());
        Extent extent = new Extent(key, entries.getInt(), this, entries.getInt());
        if (entries.getInt() == checksum && extent.length() > 0 && extent.position() >= 0) {
          extents.add(extent);
        }
      }
      return data.size() + index.size();
    }
  }

  /** Appends an extent. After a failure, the segment must take no more. */
  Extent append(Key key, byte[] bytes) throws IOException {
    ByteBuffer blocks = ByteBuffer.allocate(withChecksums(bytes.length));
    for (int at = 0; at < bytes.length; at += BLOCK_BYTES) {
      ByteBuffer block = ByteBuffer.wrap(bytes, at, Math.min(BLOCK_BYTES, bytes.length - at));
      int checksum = checksum(key.at(key.offset() + at), block);
      blocks.put(block).putInt(checksum);
    }
    ByteBuffer entry = key.putInto(ByteBuffer.allocate(ENTRY_BYTES));
    entry.putInt(bytes.length).putInt(dataBytes).putInt(Crc32c.of(entry.duplicate().flip()));
    if (appending == null) {
      appending = new Appending(openToAppend(".data"), openToAppend(".index"));
    }
    appending.data().write(blocks.flip(), dataBytes);
    appending.index().write(entry.flip(), (long) extents.size() * ENTRY_BYTES);
    Extent extent = new Extent(key, bytes.length, this, dataBytes);
    extents.add(extent);
    dataBytes += blocks.capacity();
    return extent;
  }

  private DiskFile openToAppend(String suffix) throws IOException {
    return openFiles.register(disk.open(number + suffix, extents.isEmpty()));
  }

  /** Closes the files, which the next append opens again. */
  void closeFiles() throws IOException {
    appending = null;
    openFiles.close();
  }

  /** Adds the verified bytes of an extent between two offsets of its content to the list. */
  void read(Extent extent, long from, long end, List<ByteBuffer> parts) throws IOException {
    long base = extent.key().offset();
    int first = (int) (from - base) / BLOCK_BYTES;
    int last = (int) (end - 1 - base) / BLOCK_BYTES;
    int length = Math.min(extent.length(), (last + 1) * BLOCK_BYTES) - first * BLOCK_BYTES;
    ByteBuffer blocks = ByteBuffer.allocate(withChecksums(length));
    try (DiskFile data = disk.open(number + ".data", false)) {
      data.read(blocks, extent.position() + (long) first * STORED_BLOCK_BYTES);
    }
    for (int i = 0; i <= last - first; i++) {
      long at = base + (long) (first + i) * BLOCK_BYTES;
      int bytes = Math.min(BLOCK_BYTES, length - i * BLOCK_BYTES);
      ByteBuffer block = blocks.slice(i * STORED_BLOCK_BYTES, bytes);
      if (blocks.getInt(i * STORED_BLOCK_BYTES + bytes) != checksum(extent.key().at(at), block)) {
        throw new IOException(number + ".data has a corrupt block after byte " + extent.position());
      }
      parts.add(
          block.limit((int) Math.min(bytes, end - at)).position((int) Math.max(0, from - at)));
    }
  }

  private static int checksum(Key key, ByteBuffer block) {
    CRC32C crc = new CRC32C();
    crc.update(key.putInto(ByteBuffer.allocate(Key.BYTES)).flip());
    crc.update(block.duplicate());
    return (int) crc.getValue();
  }

  void delete() throws IOException {
    closeFiles();
    disk.delete(number + ".index");
    disk.delete(number + ".data");
  }
}
