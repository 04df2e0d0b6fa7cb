package io.leasefs.master.state.format;

import static com.google.common.base.Preconditions.checkState;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map from numbers to short byte strings, packed into immutable pages of 1 to 2 KiB. An
 * entry costs a few bytes and no object. A change replaces one page, so a snapshot only copies the
 * references to the pages.
 *
 * <p>A page is a sequence of (key, value) in ascending order, encoded by {@link StateSink}.
 */
public final class RecordPages {
  private static final int MAX_PAGE_BYTES = 2048;
  private static final byte[] NOTHING = {};

  /** By first key. */
  private final NavigableMap<Long, byte[]> pages = new TreeMap<>();

  /** Where the records above a key start. Pages never change, so this cannot become wrong. */
  private static final class Bookmark {
    final byte[] page;
    final long above;
    final int start;

    Bookmark(byte[] page, long above, int start) {
      this.page = page;
      this.above = above;
      this.start = start;
    }
  }

  /**
   * The position of the last access. Reports and new chunks come in the order of their keys.
   * Readers may race to replace it, which is safe for an immutable value.
   */
  private Bookmark recent = new Bookmark(NOTHING, Long.MIN_VALUE, 0);

  /** Steps through the records of a page and reads the numbers in their values. */
  public static final class Cursor {
    private final byte[] page;
    private long key;
    private int start;
    private int end;
    private int at;

    /** The last key that {@link #seek} has passed. */
    private long above = Long.MIN_VALUE;

    private Cursor(byte[] page) {
      this.page = page;
    }

    public long key() {
      return key;
    }

    public long number() {
      long value = 0;
      for (int shift = 0; ; shift += 7) {
        checkState(at != page.length, "a page ends inside a number");
        byte next = page[at++];
        value |= (long) (next & 0x7f) << shift;
        if (next >= 0) {
          return (value >>> 1) ^ -(value & 1);
        }
      }
    }

    /** Reads a count of items that take at least one byte each. */
    public int count() {
      long count = number();
      checkState(count >= 0 && count <= page.length - at, "a count of %s exceeds its page", count);
      return (int) count;
    }

    private boolean advance() {
      start = end;
      at = end;
      if (at == page.length) {
        return false;
      }
      key = number();
      int length = count();
      end = at + length;
      return true;
    }

    /** Stops at the first record that is not below the key, or at the end; true on a match. */
    private boolean seek(long wanted) {
      while (advance()) {
        if (key >= wanted) {
          return key == wanted;
        }
        above = key;
      }
      return false;
    }
  }

  public @Nullable Cursor get(long key) {
    Map.Entry<Long, byte[]> page = pages.floorEntry(key);
    if (page == null) {
      return null;
    }
    Cursor cursor = cursorBefore(page.getValue(), key);
    boolean found = cursor.seek(key);
    recent = new Bookmark(cursor.page, cursor.above, cursor.start);
    return found ? cursor : null;
  }

  @SuppressWarnings("ReferenceEquality") // A bookmark belongs to one array.
  private Cursor cursorBefore(byte[] page, long key) {
    Cursor cursor = new Cursor(page);
    Bookmark bookmark = recent;
    if (bookmark.page == page && bookmark.above < key) {
      cursor.above = bookmark.above;
      cursor.end = bookmark.start;
    }
    return cursor;
  }

  /** Visits the records above this key in order, while the visitor returns true. */
  public void scan(long after, Predicate<Cursor> visitor) {
    long first = Objects.requireNonNullElse(pages.floorKey(after), after);
    for (byte[] page : pages.tailMap(first, true).values()) {
      Cursor cursor = new Cursor(page);
      while (cursor.advance()) {
        if (cursor.key > after && !visitor.test(cursor)) {
          return;
        }
      }
    }
  }

  public void put(long key, byte[] value) {
    StateSink record = new StateSink();
    record.number(key);
    record.bytes(value);
    replace(key, record.drain());
  }

  public void remove(long key) {
    replace(key, NOTHING);
  }

  private void replace(long key, byte[] record) {
    Map.Entry<Long, byte[]> found = pages.floorEntry(key);
    if (found == null) {
      found = pages.firstEntry();
    }
    byte[] old = found == null ? NOTHING : found.getValue();
    Cursor cursor = cursorBefore(old, key);
    int rest = cursor.seek(key) ? cursor.end : cursor.start;
    byte[] page = Arrays.copyOf(old, cursor.start + record.length + old.length - rest);
    System.arraycopy(record, 0, page, cursor.start, record.length);
    System.arraycopy(old, rest, page, cursor.start + record.length, old.length - rest);
    if (found != null && cursor.start == 0) {
      pages.remove(found.getKey());
    }
    if (page.length <= MAX_PAGE_BYTES) {
      store(page);
      recent = new Bookmark(page, cursor.above, cursor.start);
    } else {
      int middle = middleRecord(page);
      store(Arrays.copyOf(page, middle));
      store(Arrays.copyOfRange(page, middle, page.length));
    }
  }

  /** The offset of the first record in the second half, or else of the last record. */
  private static int middleRecord(byte[] page) {
    Cursor cursor = new Cursor(page);
    int start = 0;
    while (start < page.length / 2 && cursor.advance()) {
      start = cursor.start;
    }
    return start;
  }

  private void store(byte[] page) {
    if (page.length > 0) {
      pages.put(new Cursor(page).number(), page);
    }
  }

  public void capture(StateSnapshot snapshot) {
    snapshot.addList(new ArrayList<>(pages.values()), StateSink::bytes);
  }

  public void read(StateSource source) {
    for (long left = source.number(); left > 0; left--) {
      byte[] page = source.bytes();
      Cursor cursor = new Cursor(page);
      for (long previous = Long.MIN_VALUE; cursor.advance(); previous = cursor.key) {
        checkState(cursor.key > previous, "the keys of a page are out of order");
      }
      store(page);
    }
  }
}
