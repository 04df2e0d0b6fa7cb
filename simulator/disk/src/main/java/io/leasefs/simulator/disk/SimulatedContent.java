package io.leasefs.simulator.disk;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of one simulated file, both as the kernel sees them and as they would be on the platter
 * after a power failure. Sector writes are atomic.
 *
 * <p>Not thread-safe. It is guarded by its disk's lock, and shared pages by those of the disks with
 * a copy.
 */
final class SimulatedContent {
  static final int SECTOR = 512;

  /** The unit of copy-on-write sharing, a multiple of the sector size. */
  static final int PAGE = 4096;

  private static final byte[] ZEROS = new byte[PAGE];

  /** The kernel's view. Null or missing pages are zeros, as is everything beyond the length. */
  private byte[] @Nullable [] pages;

  /** Pages that may be shared with a copy and must be cloned before a write. */
  private final BitSet shared;

  /** The platter's content of the sectors in {@link #old}. A missing entry means zeros. */
  private final Map<Integer, byte[]> platter;

  /** Sectors in which the platter may differ. */
  private final BitSet old;

  /** Sectors that the next fsync makes durable. A failed fsync clears this set. */
  private final BitSet dirty;

  /** Sectors that cannot be read until they are written again. */
  private final BitSet bad = new BitSet();

  /**
   * The disk's block for each page that was reflinked and has not changed since. Files that have
   * the same number at a page share its space and its damage.
   */
  private final NavigableMap<Integer, Long> blocks = new TreeMap<>();

  private long length;
  private long oldLength;

  SimulatedContent() {
    pages = new byte[1][];
    shared = new BitSet();
    platter = new HashMap<>();
    old = new BitSet();
    dirty = new BitSet();
  }

  private SimulatedContent(SimulatedContent that) {
    that.shared.set(0, that.pages.length);
    pages = that.pages.clone();
    shared = (BitSet) that.shared.clone();
    platter = new HashMap<>(that.platter);
    old = (BitSet) that.old.clone();
    dirty = (BitSet) that.dirty.clone();
    bad.or(that.bad);
    blocks.putAll(that.blocks);
    length = that.length;
    oldLength = that.oldLength;
  }

  SimulatedContent copy() {
    return new SimulatedContent(this);
  }

  /** Fills this empty file with the source's bytes, and shares its whole pages. */
  void reflink(SimulatedContent source, LongSupplier newBlocks) {
    ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(source.length));
    source.read(0, bytes, bytes.capacity());
    write(0, bytes.flip(), bytes.capacity());
    bad.or(source.bad);
    for (int page = 0; page < length / PAGE; page++) {
      blocks.put(page, source.blocks.computeIfAbsent(page, _ -> newBlocks.getAsLong()));
    }
  }

  /** The blocks that other files may have too. */
  Collection<Long> reflinkedBlocks() {
    return blocks.values();
  }

  boolean isReflinked(long position) {
    return blocks.containsKey((int) (position / PAGE));
  }

  /** Whether both have the same block at this position. A file does so with itself. */
  boolean sharesWith(SimulatedContent other, long position) {
    Long block = blocks.get((int) (position / PAGE));
    return other == this
        || (block != null && block.equals(other.blocks.get((int) (position / PAGE))));
  }

  /** Gives the pages in a range blocks of their own. */
  void unshare(long from, long to) {
    blocks.subMap((int) (from / PAGE), (int) Math.ceilDiv(to, PAGE)).clear();
  }

  long length() {
    return length;
  }

  /** Returns the durable length. */
  long forcedLength() {
    return oldLength;
  }

  /** Reads {@code count} bytes into the target, with zeros for unwritten ranges. */
  void read(long position, ByteBuffer target, int count) {
    long end = position + count;
    for (long at = position; at < end; ) {
      int offset = (int) (at % PAGE);
      int part = (int) Math.min(PAGE - offset, end - at);
      byte[] page = page(at);
      target.put(page == null ? ZEROS : page, offset, part);
      at += part;
    }
  }

  /** Writes {@code count} bytes from the source. */
  void write(long position, ByteBuffer source, int count) {
    long end = position + count;
    if (count > 0) {
      change(position, end);
    }
    for (long at = position; at < end; ) {
      int offset = (int) (at % PAGE);
      int part = (int) Math.min(PAGE - offset, end - at);
      source.get(own(at), offset, part);
      at += part;
    }
    length = Math.max(length, end);
  }

  void truncate(long newLength) {
    if (newLength >= length) {
      return;
    }
    long end = sectorEnd(length);
    change(newLength, end);
    clear(newLength, end);
    length = newLength;
  }

  private static long sectorEnd(long position) {
    return (position + SECTOR - 1) / SECTOR * SECTOR;
  }

  /** Returns the page that contains this position, or null if it is all zeros. */
  private byte @Nullable [] page(long position) {
    int index = (int) (position / PAGE);
    return index < pages.length ? pages[index] : null;
  }

  /** Returns an unshared, writable page that contains this position. */
  private byte[] own(long position) {
    int index = Math.toIntExact(position / PAGE);
    if (index >= pages.length) {
      pages = Arrays.copyOf(pages, Math.max(2 * pages.length, index + 1));
    }
    byte[] page = pages[index];
    if (page == null) {
      page = new byte[PAGE];
      pages[index] = page;
    } else if (shared.get(index)) {
      page = page.clone();
      pages[index] = page;
    }
    shared.clear(index);
    return page;
  }

  /** Zeroes a range. */
  private void clear(long from, long to) {
    for (long at = from; at < to; ) {
      int offset = (int) (at % PAGE);
      int part = (int) Math.min(PAGE - offset, to - at);
      if (page(at) != null) {
        Arrays.fill(own(at), offset, offset + part, (byte) 0);
      }
      at += part;
    }
  }

  /** Saves the platter's content of a range that is about to change. */
  private void change(long from, long to) {
    int first = (int) (from / SECTOR);
    int end = (int) (sectorEnd(to) / SECTOR);
    // Most sectors are new and have no content to save.
    int known = (int) Math.min(end, sectorEnd(length) / SECTOR);
    for (int sector = old.nextClearBit(first);
        sector < known;
        sector = old.nextClearBit(sector + 1)) {
      byte[] page = page((long) sector * SECTOR);
      if (page != null) {
        int offset = sector * SECTOR % PAGE;
        platter.put(sector, Arrays.copyOfRange(page, offset, offset + SECTOR));
      }
    }
    old.set(first, end);
    dirty.set(first, end);
    bad.clear(first, end);
    unshare(from, to);
  }

  void force() {
    oldLength = length;
    old.andNot(dirty);
    dirty.clear();
    platter.keySet().removeIf(sector -> !old.get(sector));
  }

  /**
   * Simulates a failed fsync: some sectors become durable, and no later fsync retries the others.
   */
  void failForce(Random random) {
    for (int sector = dirty.nextSetBit(0); sector >= 0; sector = dirty.nextSetBit(sector + 1)) {
      if (random.nextBoolean()) {
        old.clear(sector);
        platter.remove(sector);
      }
    }
    dirty.clear();
    if (random.nextBoolean()) {
      oldLength = length;
    }
  }

  /** Simulates a power failure: each grain keeps its old or new content at random. */
  void cutPower(Random random, int grainBytes, double keepChance) {
    int sectorsInGrain = grainBytes / SECTOR;
    long lastGrain = -1;
    boolean keep = false;
    for (int sector = old.nextSetBit(0); sector >= 0; sector = old.nextSetBit(sector + 1)) {
      long grain = sector / sectorsInGrain;
      if (grain != lastGrain) {
        keep = random.nextDouble() < keepChance;
        lastGrain = grain;
      }
      if (!keep) {
        restore(sector);
      }
    }
    boolean keepLength = random.nextDouble() < keepChance;
    length = keepLength ? length : oldLength;
    // Bytes beyond the end must read as zeros when the file grows again.
    clear(length, (long) pages.length * PAGE);
    blocks.tailMap((int) (length / PAGE)).clear();
    settle();
  }

  private void restore(int sector) {
    long start = (long) sector * SECTOR;
    unshare(start, start + SECTOR);
    byte[] before = platter.get(sector);
    if (before == null) {
      clear(start, start + SECTOR);
    } else {
      System.arraycopy(before, 0, own(start), (int) (start % PAGE), SECTOR);
    }
  }

  /** Makes the current content durable. */
  void settle() {
    old.clear();
    dirty.clear();
    platter.clear();
    oldLength = length;
  }

  void flipBit(long position, int bit) {
    own(position)[(int) (position % PAGE)] ^= (byte) (1 << bit);
    platter.computeIfPresent(
        (int) (position / SECTOR),
        (sector, before) -> {
          byte[] flipped = before.clone();
          flipped[(int) (position % SECTOR)] ^= (byte) (1 << bit);
          return flipped;
        });
  }

  void breakSector(long position) {
    bad.set((int) (position / SECTOR));
  }

  boolean hasBadSector(long position, int count) {
    int next = bad.nextSetBit((int) (position / SECTOR));
    return next >= 0 && (long) next * SECTOR < position + count;
  }
}
