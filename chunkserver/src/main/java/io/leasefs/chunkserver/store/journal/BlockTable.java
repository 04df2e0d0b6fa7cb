package io.leasefs.chunkserver.store.journal;

import static com.google.common.base.Preconditions.checkArgument;

import io.leasefs.common.checksum.Crc32c;
import java.util.Arrays;

/**
 * The length of a chunk and the CRC32C of each 64 KiB block; the last block may be shorter. Not
 * thread-safe: {@link ChunkContent}'s lock guards it.
 */
public final class BlockTable {
  public static final int BLOCK = 1 << 16;

  /**
   * What appending a whole block does to a CRC, for each value of each of its four bytes. That
   * operation is linear, so four lookups replace a multiplication. Reads of sealed replicas need
   * this, because they compare the whole table with the seal.
   */
  private static final int[] SHIFTED = new int[4 * 256];

  static {
    Arrays.setAll(SHIFTED, i -> Crc32c.combine((i % 256) << (8 * (i / 256)), 0, BLOCK));
  }

  private int[] crcs;
  private long length;

  public BlockTable() {
    this.crcs = new int[0];
  }

  /** Takes ownership of the array. */
  public BlockTable(long length, int[] crcs) {
    checkArgument(crcs.length == blocks(length), "%s checksums for %s bytes", crcs.length, length);
    this.length = length;
    this.crcs = crcs;
  }

  BlockTable copy() {
    return new BlockTable(length, toArray());
  }

  /** Returns the number of blocks in this length. */
  public static int blocks(long length) {
    return Math.toIntExact((length + BLOCK - 1) / BLOCK);
  }

  public long length() {
    return length;
  }

  public int blocks() {
    return blocks(length);
  }

  /** Returns the length of a block. Only the last can be short. */
  public int lengthOf(int block) {
    return (int) Math.min(BLOCK, length - (long) block * BLOCK);
  }

  public int crc(int block) {
    checkArgument(block < blocks(), "block %s of %s", block, blocks());
    return crcs[block];
  }

  /** Extends the table by an appended payload, given the checksums of its {@link Fragments}. */
  public void append(int payloadLength, int[] fragments) {
    long start = length;
    int at = 0;
    for (int fragment : fragments) {
      int part = Fragments.lengthAt(start, payloadLength, at);
      int block = (int) (length / BLOCK);
      if (length % BLOCK == 0) {
        grow(block + 1);
        crcs[block] = fragment;
      } else {
        crcs[block] = Crc32c.combine(crcs[block], fragment, part);
      }
      length += part;
      at += part;
    }
    checkArgument(at == payloadLength, "%s fragments for %s", fragments.length, payloadLength);
  }

  /** Sets a block's checksum; the length must already be right. */
  public void set(int block, int crc) {
    checkArgument(block < blocks(), "block %s of %s", block, blocks());
    crcs[block] = crc;
  }

  /** Changes the length. The caller must then set the checksums of new or shortened blocks. */
  public void resize(long newLength) {
    grow(blocks(newLength));
    length = newLength;
  }

  private void grow(int blocks) {
    if (blocks > crcs.length) {
      crcs = Arrays.copyOf(crcs, Math.max(blocks, crcs.length + crcs.length / 2 + 4));
    }
  }

  /** CRC32C of the whole content. */
  public int contentChecksum() {
    int crc = 0;
    int whole = (int) (length / BLOCK);
    for (int block = 0; block < whole; block++) {
      crc =
          SHIFTED[crc & 255]
              ^ SHIFTED[256 + ((crc >>> 8) & 255)]
              ^ SHIFTED[512 + ((crc >>> 16) & 255)]
              ^ SHIFTED[768 + (crc >>> 24)]
              ^ crcs[block];
    }
    return whole < blocks() ? Crc32c.combine(crc, crcs[whole], lengthOf(whole)) : crc;
  }

  public int[] toArray() {
    return Arrays.copyOf(crcs, blocks());
  }
}
