package io.leasefs.master.state.inode;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * The children of one directory, sorted by name. They are stored in blocks of references, so a
 * large directory costs little more than four bytes per child and an insertion moves at most one
 * block.
 */
public class Children implements Iterable<Inode> {
  private static final int MAX_BLOCK = 256;

  private static final class Block {
    Inode[] items = new Inode[2];
    int size;

    void insert(int at, Inode item) {
      if (size == items.length) {
        items = Arrays.copyOf(items, Math.min(MAX_BLOCK, size + (size >> 1) + 1));
      }
      System.arraycopy(items, at, items, at + 1, size - at);
      items[at] = item;
      size++;
    }
  }

  private final ArrayList<Block> blocks = new ArrayList<>(0);
  private int size;

  public int size() {
    return size;
  }

  public @Nullable Inode get(byte[] name) {
    if (size == 0) {
      return null;
    }
    Block block = blocks.get(blockFor(name));
    int at = find(block, name);
    return at >= 0 ? block.items[at] : null;
  }

  /** The first child whose name sorts after {@code after} and that listings include. */
  public @Nullable Inode nextListed(byte[] after) {
    List<Inode> next = above(after, 1);
    while (!next.isEmpty() && !next.getFirst().isListed()) {
      next = above(next.getFirst().name, 1);
    }
    return next.isEmpty() ? null : next.getFirst();
  }

  /** Adds a child, whose name must not be in use. */
  public void add(Inode child) {
    if (blocks.isEmpty()) {
      blocks.add(new Block());
    }
    int which = blockFor(child.name);
    Block block = blocks.get(which);
    int at = find(block, child.name);
    if (at >= 0) {
      throw new IllegalStateException("two children named " + child.nameText());
    }
    at = -at - 1;
    if (block.size == MAX_BLOCK) {
      Block next = new Block();
      blocks.add(which + 1, next);
      if (at == MAX_BLOCK && next == blocks.getLast()) {
        block = next;
        at = 0;
      } else {
        int half = MAX_BLOCK / 2;
        next.items = Arrays.copyOfRange(block.items, half, MAX_BLOCK);
        next.size = MAX_BLOCK - half;
        Arrays.fill(block.items, half, MAX_BLOCK, null);
        block.size = half;
        if (at > half) {
          block = next;
          at -= half;
        }
      }
    }
    block.insert(at, child);
    size++;
  }

  /** Removes a child, which must be present. */
  void remove(Inode child) {
    int which = size == 0 ? 0 : blockFor(child.name);
    int at = size == 0 ? -1 : find(blocks.get(which), child.name);
    if (at < 0 || blocks.get(which).items[at] != child) {
      throw new IllegalStateException("no such child: " + child.nameText());
    }
    Block block = blocks.get(which);
    System.arraycopy(block.items, at + 1, block.items, at, block.size - at - 1);
    block.size--;
    Arrays.fill(block.items, block.size, block.size + 1, null);
    if (block.size == 0) {
      blocks.remove(which);
    }
    size--;
  }

  /** Up to {@code limit} children whose names sort after {@code after}. */
  public List<Inode> above(byte[] after, int limit) {
    List<Inode> found = new ArrayList<>(Math.min(limit, 1000));
    if (size == 0) {
      return found;
    }
    int which = blockFor(after);
    int at = find(blocks.get(which), after);
    at = at >= 0 ? at + 1 : -at - 1;
    while (found.size() < limit && which < blocks.size()) {
      Block block = blocks.get(which);
      while (at < block.size && found.size() < limit) {
        found.add(block.items[at]);
        at++;
      }
      which++;
      at = 0;
    }
    return found;
  }

  @Override
  public Iterator<Inode> iterator() {
    return iterator(0, 0);
  }

  /** The children whose names do not sort before this one. */
  public Iterator<Inode> from(byte[] name) {
    if (size == 0) {
      return iterator();
    }
    int which = blockFor(name);
    int found = find(blocks.get(which), name);
    int at = found >= 0 ? found : -found - 1;
    return at < blocks.get(which).size ? iterator(which, at) : iterator(which + 1, 0);
  }

  private Iterator<Inode> iterator(int firstBlock, int first) {
    return new Iterator<>() {
      private int block = firstBlock;
      private int at = first;

      @Override
      public boolean hasNext() {
        return block < blocks.size();
      }

      @Override
      public Inode next() {
        if (!hasNext()) {
          throw new NoSuchElementException();
        }
        Block current = blocks.get(block);
        Inode child = current.items[at++];
        if (at == current.size) {
          block++;
          at = 0;
        }
        return child;
      }
    };
  }

  /** The last block whose first name is not above this one; the first block if there is none. */
  private int blockFor(byte[] name) {
    int low = 0;
    int high = blocks.size() - 1;
    while (low < high) {
      int middle = (low + high + 1) >>> 1;
      if (Arrays.compareUnsigned(blocks.get(middle).items[0].name, name) <= 0) {
        low = middle;
      } else {
        high = middle - 1;
      }
    }
    return low;
  }

  private static int find(Block block, byte[] name) {
    int low = 0;
    int high = block.size - 1;
    while (low <= high) {
      int middle = (low + high) >>> 1;
      int order = Arrays.compareUnsigned(block.items[middle].name, name);
      if (order == 0) {
        return middle;
      } else if (order < 0) {
        low = middle + 1;
      } else {
        high = middle - 1;
      }
    }
    return -low - 1;
  }
}
