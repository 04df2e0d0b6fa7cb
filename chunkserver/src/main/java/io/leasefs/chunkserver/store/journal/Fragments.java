package io.leasefs.chunkserver.store.journal;

import static io.leasefs.chunkserver.store.journal.BlockTable.BLOCK;

import io.leasefs.common.checksum.Checksums;
import io.leasefs.common.checksum.Crc32c;
import java.nio.ByteBuffer;

/**
 * Computes the CRC32Cs of a payload's fragments. The client checksums a payload in 64 KiB pieces,
 * and the store checksums a chunk in 64 KiB blocks. Fragments are split at both kinds of boundary,
 * so piece and block checksums can both be derived by combining fragment checksums.
 *
 * <p>If the payload starts at a block boundary, or lies within one block, fragments equal pieces
 * and nothing needs computing.
 */
public final class Fragments {
  public static final int[] NONE = {};

  private Fragments() {}

  /** How many fragments a payload of this length at this chunk offset has. */
  static int count(long offset, int length) {
    int count = 0;
    for (int at = 0; at < length; at += lengthAt(offset, length, at)) {
      count++;
    }
    return count;
  }

  /** Length of the fragment that begins {@code at} bytes into the payload. */
  public static int lengthAt(long offset, int length, int at) {
    int toPiece = BLOCK - at % BLOCK;
    int toBlock = BLOCK - (int) ((offset + at) % BLOCK);
    return Math.min(length - at, Math.min(toPiece, toBlock));
  }

  /**
   * Returns a payload's fragment checksums. It reuses the client's checksums, which must have been
   * verified, where the boundaries coincide.
   */
  public static int[] of(long offset, ByteBuffer payload, Checksums checksums) {
    int length = payload.remaining();
    int count = count(offset, length);
    int[] crcs = new int[count];
    if (count == checksums.size()) {
      for (int i = 0; i < count; i++) {
        crcs[i] = checksums.at(i);
      }
      return crcs;
    }
    compute(offset, payload, crcs);
    return crcs;
  }

  /** Whether the payload matches these fragment checksums. */
  public static boolean match(long offset, ByteBuffer payload, int[] crcs) {
    int[] found = new int[count(offset, payload.remaining())];
    compute(offset, payload, found);
    return java.util.Arrays.equals(found, crcs);
  }

  private static void compute(long offset, ByteBuffer payload, int[] crcs) {
    int length = payload.remaining();
    ByteBuffer part = payload.duplicate();
    int base = payload.position();
    int at = 0;
    for (int i = 0; i < crcs.length; i++) {
      int partLength = lengthAt(offset, length, at);
      part.limit(base + at + partLength).position(base + at);
      crcs[i] = Crc32c.of(part);
      at += partLength;
    }
  }

  /**
   * Combines fragment checksums into the checksums that the client computed, one per 64 KiB of
   * payload.
   */
  static Checksums pieces(long offset, int length, int[] crcs) {
    int[] pieces = new int[(length + BLOCK - 1) / BLOCK];
    int at = 0;
    for (int crc : crcs) {
      int partLength = lengthAt(offset, length, at);
      int piece = at / BLOCK;
      pieces[piece] = at % BLOCK == 0 ? crc : Crc32c.combine(pieces[piece], crc, partLength);
      at += partLength;
    }
    return Checksums.owning(pieces);
  }
}
