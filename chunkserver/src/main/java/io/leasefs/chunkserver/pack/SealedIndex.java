package io.leasefs.chunkserver.pack;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkOrigin;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.ReplicaId;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The entries of all sealed replicas of a disk, ordered by handle, in about 45 bytes of heap each.
 *
 * <p>Entries are rows of variable-length integers in pages of up to {@value #PAGE_ROWS} rows, like
 * the leaves of a B-tree. Thread-safe.
 */
final class SealedIndex {
  private static final int PAGE_ROWS = 64;
  private static final int MAX_ROW_BYTES = 160;

  /** All rewrites of one writer have the same origin. */
  private static final Interner<ChunkOrigin> ORIGINS = Interners.newWeakInterner();

  /** The pages, keyed by the lowest handle that each may hold. */
  private final TreeMap<Long, Page> pages = new TreeMap<>();

  private final ByteBuffer scratch = ByteBuffer.allocate(MAX_ROW_BYTES);

  /** Few replicas have one, and it can be longer than a row. */
  private final Map<ChunkHandle, ChunkOrigin> origins = new HashMap<>();

  private long size;
  private long recordBytes;
  private long contentBytes;

  SealedIndex() {
    pages.put(Long.MIN_VALUE, new Page());
  }

  synchronized long size() {
    return size;
  }

  synchronized PackStore.Totals totals() {
    return new PackStore.Totals(recordBytes, contentBytes);
  }

  private void count(PackEntry entry, int sign) {
    recordBytes += (long) sign * entry.recordBytes();
    contentBytes += (long) sign * entry.summary().packedBytes();
  }

  synchronized @Nullable PackEntry get(ChunkHandle handle) {
    Page page = pageOf(handle.value()).getValue();
    int row = page.find(handle.value());
    return row < 0 ? null : withOrigin(page.entry(row));
  }

  /** Adds an entry and returns the one that it replaces. */
  synchronized @Nullable PackEntry put(PackEntry entry) {
    long handle = entry.handle().value();
    Page page = pageOf(handle).getValue();
    int row = page.find(handle);
    PackEntry old = row < 0 ? null : withOrigin(page.entry(row));
    if (old == null) {
      row = -row - 1;
      size++;
    } else {
      count(old, -1);
    }
    count(entry, 1);
    page.splice(row, old == null ? row : row + 1, new long[] {handle}, encode(entry));
    ChunkOrigin origin = entry.summary().spec().origin();
    origins.compute(entry.handle(), (_, _) -> origin.isEmpty() ? null : ORIGINS.intern(origin));
    if (page.handles.length > PAGE_ROWS) {
      Page upper = page.split();
      pages.put(upper.handles[0], upper);
    }
    return old;
  }

  /** Replaces an entry unless it has been removed or replaced already. */
  synchronized boolean replace(PackEntry expected, PackEntry replacement) {
    return expected.equals(get(expected.handle())) && put(replacement) != null;
  }

  synchronized @Nullable PackEntry remove(ChunkHandle handle) {
    Map.Entry<Long, Page> found = pageOf(handle.value());
    Page page = found.getValue();
    int row = page.find(handle.value());
    if (row < 0) {
      return null;
    }
    PackEntry old = withOrigin(page.entry(row));
    page.splice(row, row + 1, new long[0], new byte[0]);
    origins.remove(handle);
    size--;
    count(old, -1);
    mergeWithNext(found);
    mergeWithNext(pages.lowerEntry(found.getKey()));
    return old;
  }

  /** Returns up to {@code limit} entries with handles above the given one, in ascending order. */
  synchronized List<PackEntry> after(long handle, int limit) {
    List<PackEntry> entries = new ArrayList<>();
    for (Page page : pages.tailMap(pageOf(handle).getKey()).values()) {
      ByteBuffer rows = ByteBuffer.wrap(page.rows);
      int found = page.find(handle);
      int first = found < 0 ? -found - 1 : found + 1;
      rows.position(page.start(first));
      for (int row = first; row < page.handles.length; row++) {
        if (entries.size() == limit) {
          return entries;
        }
        entries.add(withOrigin(decode(page.handles[row], rows)));
      }
    }
    return entries;
  }

  private PackEntry withOrigin(PackEntry row) {
    return row.withOrigin(origins.getOrDefault(row.handle(), ChunkOrigin.NONE));
  }

  private Map.Entry<Long, Page> pageOf(long handle) {
    return requireNonNull(pages.floorEntry(handle));
  }

  private void mergeWithNext(Map.@Nullable Entry<Long, Page> lower) {
    if (lower == null) {
      return;
    }
    Map.Entry<Long, Page> upper = pages.higherEntry(lower.getKey());
    int rows = lower.getValue().handles.length;
    if (upper != null && rows + upper.getValue().handles.length <= PAGE_ROWS * 3 / 4) {
      lower.getValue().splice(rows, rows, upper.getValue().handles, upper.getValue().rows);
      pages.remove(upper.getKey());
    }
  }

  /** A row starts with its length. File and replica ids are stored relative to the handle. */
  private byte[] encode(PackEntry entry) {
    SealedSummary summary = entry.summary();
    long handle = entry.handle().value();
    scratch.clear().position(1).put((byte) PackCodec.flags(summary));
    putNumber(summary.spec().file().value() - handle);
    putNumber(summary.spec().capacityBytes());
    putNumber(summary.replica().value() - handle);
    putNumber(summary.promised());
    putNumber(summary.accepted());
    putNumber(summary.serial());
    putNumber(summary.seal().serial());
    putNumber(summary.seal().lengthBytes());
    scratch.putInt(summary.seal().checksum());
    putNumber(entry.pack());
    putNumber(entry.slot());
    putNumber(entry.offset());
    putNumber(entry.stateBytes());
    byte[] row = new byte[scratch.position()];
    scratch.put(0, (byte) row.length).get(0, row);
    return row;
  }

  private static PackEntry decode(long handle, ByteBuffer row) {
    int flags = row.position(row.position() + 1).get();
    SealedSummary summary =
        new SealedSummary(
            new ChunkSpec(
                new ChunkHandle(handle),
                new FileId(handle + number(row)),
                number(row),
                PackCodec.durability(flags)),
            new ReplicaId(handle + number(row)),
            number(row),
            number(row),
            number(row),
            new ChunkSeal(number(row), number(row), row.getInt()),
            PackCodec.isUncertain(flags),
            PackCodec.isPacked(flags));
    return new PackEntry(
        summary, (int) number(row), (int) number(row), (int) number(row), (int) number(row));
  }

  /** Writes a zigzag-encoded varint. */
  private void putNumber(long value) {
    long rest = (value << 1) ^ (value >> 63);
    for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
      scratch.put((byte) (rest | 0x80));
    }
    scratch.put((byte) rest);
  }

  private static long number(ByteBuffer row) {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = row.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return (value >>> 1) ^ -(value & 1);
      }
    }
  }

  /** Sorted handles and their rows, in arrays without spare capacity. */
  private static final class Page {
    long[] handles = {};
    byte[] rows = {};

    int find(long handle) {
      return Arrays.binarySearch(handles, handle);
    }

    int start(int row) {
      if (row == handles.length) {
        return rows.length;
      }
      int at = 0;
      for (int i = 0; i < row; i++) {
        at += Byte.toUnsignedInt(rows[at]);
      }
      return at;
    }

    PackEntry entry(int row) {
      return decode(handles[row], ByteBuffer.wrap(rows).position(start(row)));
    }

    /** Replaces the rows from {@code from} up to but excluding {@code to}. */
    void splice(int from, int to, long[] addedHandles, byte[] addedRows) {
      int head = start(from);
      int tail = start(to);
      byte[] newRows = Arrays.copyOf(rows, head + addedRows.length + rows.length - tail);
      System.arraycopy(addedRows, 0, newRows, head, addedRows.length);
      System.arraycopy(rows, tail, newRows, head + addedRows.length, rows.length - tail);
      long[] newHandles = Arrays.copyOf(handles, from + addedHandles.length + handles.length - to);
      System.arraycopy(addedHandles, 0, newHandles, from, addedHandles.length);
      System.arraycopy(handles, to, newHandles, from + addedHandles.length, handles.length - to);
      rows = newRows;
      handles = newHandles;
    }

    /** Moves the upper half into a new page. */
    Page split() {
      int half = handles.length / 2;
      Page upper = new Page();
      upper.handles = Arrays.copyOfRange(handles, half, handles.length);
      upper.rows = Arrays.copyOfRange(rows, start(half), rows.length);
      splice(half, handles.length, new long[0], new byte[0]);
      return upper;
    }
  }
}
