package io.leasefs.master.state.inode;

import io.leasefs.common.model.ChunkHandle;
import java.util.AbstractList;
import java.util.Arrays;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * The handles of a file's chunks and holes. It is immutable, so checkpoints, snapshots and readers
 * can share it. A long list has pages, and a change copies only those that it touches.
 */
public abstract sealed class ChunkList extends AbstractList<ChunkHandle> implements RandomAccess {
  private static final int PAGE = 512;

  public static ChunkList empty() {
    return OnePage.EMPTY;
  }

  /** The value of the handle at this index. */
  public abstract long value(int index);

  /** The caller must not write to the result. */
  abstract long[][] pages();

  @Override
  public ChunkHandle get(int index) {
    return new ChunkHandle(value(index));
  }

  /** Returns this list with more handles at its end. */
  public ChunkList plus(long... values) {
    return with(size(), values);
  }

  /** Returns this list with other handles from an index on. They may extend it. */
  public ChunkList with(int from, long... values) {
    return copy(Math.max(size(), from + values.length), from, values);
  }

  /** Returns the first handles of this list. */
  public ChunkList first(int count) {
    return copy(count, count);
  }

  private ChunkList copy(int newSize, int from, long... values) {
    Objects.checkIndex(from, size() + 1);
    if (newSize <= 1) {
      return newSize == 0 ? empty() : new Single(values.length == 1 ? values[0] : value(0));
    }
    long[][] pages = Arrays.copyOf(pages(), Math.ceilDiv(newSize, PAGE));
    int end = from + values.length;
    for (int start = from - from % PAGE; start < end; start += PAGE) {
      int length = Math.min(PAGE, newSize - start);
      long[] page = start < size() ? Arrays.copyOf(pages[start / PAGE], length) : new long[length];
      int first = Math.max(from, start);
      System.arraycopy(
          values, first - from, page, first - start, Math.min(end, start + PAGE) - first);
      pages[start / PAGE] = page;
    }
    return pages.length == 1 ? new OnePage(pages[0]) : new Paged(pages);
  }

  /** Most files have one chunk, and need no array. */
  private static final class Single extends ChunkList {
    private final long value;

    Single(long value) {
      this.value = value;
    }

    @Override
    public int size() {
      return 1;
    }

    @Override
    public long value(int index) {
      Objects.checkIndex(index, 1);
      return value;
    }

    @Override
    long[][] pages() {
      return new long[][] {{value}};
    }
  }

  private static final class OnePage extends ChunkList {
    static final ChunkList EMPTY = new OnePage(new long[0]);

    private final long[] values;

    OnePage(long[] values) {
      this.values = values;
    }

    @Override
    public int size() {
      return values.length;
    }

    @Override
    public long value(int index) {
      return values[index];
    }

    @Override
    long[][] pages() {
      return new long[][] {values};
    }
  }

  /** All pages but the last are full. */
  private static final class Paged extends ChunkList {
    private final long[][] pages;

    Paged(long[][] pages) {
      this.pages = pages;
    }

    @Override
    public int size() {
      return (pages.length - 1) * PAGE + pages[pages.length - 1].length;
    }

    @Override
    public long value(int index) {
      return pages[index / PAGE][index % PAGE];
    }

    @Override
    long[][] pages() {
      return pages;
    }
  }
}
