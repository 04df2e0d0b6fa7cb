package io.leasefs.master.cluster;

import static java.util.Objects.requireNonNull;

import io.leasefs.master.state.format.VarintBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A sorted map from non-negative longs to short byte strings, with no object per entry and no
 * rehashing pauses. It is a B+ tree whose leaves are byte arrays of (key delta, length, value), so
 * an entry costs about three bytes plus its value. Not thread-safe.
 */
final class PackedLongMap {
  private static final int LEAVES_PER_NODE = 256;
  private static final byte[] EMPTY = {};

  /** Leaf {@code i} holds the keys from {@code lowerBounds[i]} up to the next bound. */
  private static final class Node {
    long[] lowerBounds = {0};
    byte[][] leaves = {EMPTY};

    int indexOf(long key) {
      int found = Arrays.binarySearch(lowerBounds, key);
      return found >= 0 ? found : -found - 2;
    }

    void insert(int index, long lowerBound, byte[] leaf) {
      int count = leaves.length;
      resize(count + 1);
      move(index, index + 1, count - index);
      lowerBounds[index] = lowerBound;
      leaves[index] = leaf;
    }

    void delete(int index) {
      move(index + 1, index, leaves.length - index - 1);
      resize(leaves.length - 1);
    }

    Node splitOffUpperHalf() {
      int half = leaves.length / 2;
      Node upper = new Node();
      upper.lowerBounds = Arrays.copyOfRange(lowerBounds, half, leaves.length);
      upper.leaves = Arrays.copyOfRange(leaves, half, leaves.length);
      resize(half);
      return upper;
    }

    private void move(int from, int to, int count) {
      System.arraycopy(lowerBounds, from, lowerBounds, to, count);
      System.arraycopy(leaves, from, leaves, to, count);
    }

    private void resize(int count) {
      lowerBounds = Arrays.copyOf(lowerBounds, count);
      leaves = Arrays.copyOf(leaves, count);
    }
  }

  /** A position in a leaf: at an entry, or past the last one. */
  private static final class Cursor {
    final byte[] leaf;
    final VarintBuffer in;
    long previousKey;
    long key;
    int start;

    Cursor(byte[] leaf, long atLeast) {
      this(leaf, atLeast, 0, 0);
    }

    /** Skips the entries before the offset {@code from}, the last of which has key {@code base}. */
    Cursor(byte[] leaf, long atLeast, int from, long base) {
      this.leaf = leaf;
      in = new VarintBuffer(leaf);
      in.skip(from);
      key = base;
      readKey();
      while (atEntry() && key < atLeast) {
        next();
      }
    }

    boolean atEntry() {
      return start < leaf.length;
    }

    void next() {
      in.skip((int) in.read());
      readKey();
    }

    /** Returns the value and moves to the next entry. */
    byte[] take() {
      byte[] value = in.readBytes();
      readKey();
      return value;
    }

    private void readKey() {
      previousKey = key;
      start = in.position();
      if (atEntry()) {
        key += in.read();
      }
    }

    /** Appends this and all later entries to a leaf whose last key is {@code base}. */
    void copyRest(VarintBuffer out, long base) {
      if (atEntry()) {
        out.write(key - base);
        out.copy(leaf, in.position(), leaf.length);
      }
    }
  }

  /** Computes the values of {@link #update}. It must neither use the map nor throw. */
  interface Updater {
    /** Returns the new value of the key at this index. Null stands for an absent key. */
    byte @Nullable [] apply(int index, byte @Nullable [] old);
  }

  private final int leafBytes;
  private final TreeMap<Long, Node> nodes = new TreeMap<>(Map.of(0L, new Node()));
  private final VarintBuffer out = new VarintBuffer(0);
  private int size;

  // The position of the last access, where the next can resume: reports and checks come in the
  // order of their keys. A leaf is replaced and never modified.
  private Node recentNode = requireNonNull(nodes.get(0L));
  private byte[] recentLeaf = EMPTY;
  private int recentStart;
  private long recentBase;

  /** Leaves are split above {@code leafBytes}. Larger ones save memory and cost time. */
  PackedLongMap(int leafBytes) {
    this.leafBytes = leafBytes;
  }

  int size() {
    return size;
  }

  byte @Nullable [] get(long key) {
    if (size == 0) {
      return null;
    }
    Node node = nodeOf(key);
    Cursor at = seek(node.leaves[node.indexOf(key)], key);
    return at.atEntry() && at.key == key ? at.in.readBytes() : null;
  }

  /** Adds keys with an empty value, for use as a set. */
  void add(long... keys) {
    update(keys, (_, _) -> EMPTY);
  }

  void put(long key, byte[] value) {
    update(new long[] {key}, (_, _) -> value);
  }

  /** Replaces the values of the keys, in order. Ascending keys of one leaf share one copy of it. */
  void update(long[] keys, Updater updater) {
    for (int next = 0; next < keys.length; ) {
      next = updateLeaf(keys, next, updater);
    }
  }

  /** Returns whether the key was present. */
  boolean remove(long key) {
    if (get(key) == null) {
      return false;
    }
    update(new long[] {key}, (_, _) -> null);
    return true;
  }

  /** The lowest keys above {@code after}, ascending. */
  long[] keysAfter(long after, int limit) {
    long[] keys = new long[after == Long.MAX_VALUE ? 0 : Math.min(limit, size)];
    if (keys.length == 0) {
      return keys;
    }
    long from = after + 1;
    int count = 0;
    for (Node node : nodes.tailMap(nodeOf(from).lowerBounds[0]).values()) {
      for (int index = Math.max(0, node.indexOf(from)); index < node.leaves.length; index++) {
        for (Cursor at = new Cursor(node.leaves[index], from); at.atEntry(); at.next()) {
          keys[count++] = at.key;
          if (count == keys.length) {
            return keys;
          }
        }
      }
    }
    return Arrays.copyOf(keys, count);
  }

  /** The heap that the leaves and their nodes occupy, assuming compressed references. */
  long heapBytes() {
    long bytes = 0;
    for (Node node : nodes.values()) {
      bytes += 120;
      for (byte[] leaf : node.leaves) {
        bytes += Long.BYTES + Integer.BYTES + 16 + (leaf.length + 7L) / 8 * 8;
      }
    }
    return bytes;
  }

  private Node nodeOf(long key) {
    long[] bounds = recentNode.lowerBounds;
    if (key < bounds[0] || key >= bounds[bounds.length - 1]) {
      recentNode = requireNonNull(nodes.floorEntry(key)).getValue();
    }
    return recentNode;
  }

  @SuppressWarnings("ReferenceEquality") // Only that leaf has the remembered position.
  private Cursor seek(byte[] leaf, long key) {
    Cursor at =
        leaf == recentLeaf && key > recentBase
            ? new Cursor(leaf, key, recentStart, recentBase)
            : new Cursor(leaf, key);
    recentLeaf = leaf;
    recentStart = at.start;
    recentBase = at.previousKey;
    return at;
  }

  /** The highest key that belongs to a leaf. */
  private long lastKeyOf(Node node, int index) {
    if (index + 1 < node.lowerBounds.length) {
      return node.lowerBounds[index + 1] - 1;
    }
    Long next = nodes.higherKey(node.lowerBounds[0]);
    return next == null ? Long.MAX_VALUE : next - 1;
  }

  /** Updates keys while they ascend within one leaf and it has room. Returns the next index. */
  private int updateLeaf(long[] keys, int first, Updater updater) {
    Node node = nodeOf(keys[first]);
    int index = node.indexOf(keys[first]);
    long lastKey = lastKeyOf(node, index);
    Cursor at = seek(node.leaves[index], keys[first]);
    out.copy(at.leaf, 0, at.start);
    long base = at.previousKey;
    int next = first;
    do {
      long key = keys[next];
      while (at.atEntry() && at.key < key) {
        base = write(base, at.key, at.take());
      }
      byte[] old = at.atEntry() && at.key == key ? at.take() : null;
      byte[] value = updater.apply(next++, old);
      if (old != null) {
        size--;
      }
      if (value != null) {
        base = write(base, key, value);
        size++;
      }
    } while (next < keys.length
        && keys[next] > keys[next - 1]
        && keys[next] <= lastKey
        && out.position() + at.leaf.length - at.start <= leafBytes);
    at.copyRest(out, base);
    recentLeaf = out.take(); // The entries before the first key are unchanged.
    replaceLeaf(node, index, recentLeaf);
    return next;
  }

  /** Appends an entry after the one with the key {@code base}, and returns its key. */
  private long write(long base, long key, byte[] value) {
    out.write(key - base);
    out.writeBytes(value);
    return key;
  }

  private void replaceLeaf(Node node, int index, byte[] leaf) {
    boolean shrunk = leaf.length < node.leaves[index].length;
    node.leaves[index] = leaf;
    if (leaf.length > leafBytes) {
      split(node, index);
    } else if (shrunk) {
      mergeWithNext(node, index);
      mergeWithNext(node, index - 1);
      if (node.leaves.length == 1 && node.leaves[0].length == 0 && node.lowerBounds[0] != 0) {
        nodes.remove(node.lowerBounds[0]);
      }
    }
  }

  private void split(Node node, int index) {
    Cursor at = new Cursor(node.leaves[index], 0);
    while (at.start < at.leaf.length / 2) {
      at.next();
    }
    if (!at.atEntry()) {
      return; // the last value is more than half of the leaf
    }
    at.copyRest(out, 0);
    node.leaves[index] = Arrays.copyOf(at.leaf, at.start);
    node.insert(index + 1, at.key, out.take());
    if (node.leaves.length > LEAVES_PER_NODE) {
      Node upper = node.splitOffUpperHalf();
      nodes.put(upper.lowerBounds[0], upper);
    }
  }

  private void mergeWithNext(Node node, int index) {
    if (index < 0 || index + 1 >= node.leaves.length) {
      return;
    }
    byte[] left = node.leaves[index];
    byte[] right = node.leaves[index + 1];
    if (left.length + right.length <= leafBytes * 3 / 4) {
      out.copy(left, 0, left.length);
      new Cursor(right, 0).copyRest(out, new Cursor(left, Long.MAX_VALUE).previousKey);
      node.leaves[index] = out.take();
      node.delete(index + 1);
    }
  }
}
