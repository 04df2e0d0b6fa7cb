package io.leasefs.common.checksum;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Computes CRC32C (Castagnoli). The CRC of a concatenation is computed from the CRCs of its parts
 * in O(log n), by multiplication with x^(8n) modulo the polynomial.
 */
public final class Crc32c {
  /** The polynomial, bit-reversed. */
  private static final int POLYNOMIAL = 0x82F63B78;

  /** {@code POWERS[k]} is x^(2^k) modulo the polynomial, bit-reversed. */
  private static final int[] POWERS = powers();

  /** The length that is combined most often: a whole piece or block. */
  private static final int PIECE = 1 << 16;

  private static final int PIECE_SHIFT = shift(PIECE);

  private Crc32c() {}

  /** The CRC of the remaining bytes. The buffer's position does not change. */
  public static int of(ByteBuffer bytes) {
    CRC32C crc = new CRC32C();
    crc.update(bytes.duplicate());
    return (int) crc.getValue();
  }

  /** The CRC of this many zeros. */
  public static int ofZeros(long length) {
    return combine(-1, -1, length);
  }

  /** The CRC of A followed by B, given both and B's length in bytes. */
  public static int combine(int crcA, int crcB, long lengthB) {
    if (lengthB < 0) {
      throw new IllegalArgumentException("negative length: " + lengthB);
    }
    if (crcA == 0) {
      return crcB; // Usually because A is empty.
    }
    int shift = lengthB == PIECE ? PIECE_SHIFT : shift(lengthB);
    return multiply(shift, crcA) ^ crcB;
  }

  /** x^(8 * bytes) modulo the polynomial. */
  private static int shift(long bytes) {
    int product = 1 << 31;
    int k = 3;
    for (long n = bytes; n != 0; n >>>= 1, k++) {
      if ((n & 1) != 0) {
        product = multiply(product, POWERS[k]);
      }
    }
    return product;
  }

  private static int multiply(int a, int b) {
    int product = 0;
    int factor = b;
    // Masks instead of branches: the bits of a checksum cannot be predicted.
    for (int left = a; left != 0; left <<= 1) {
      product ^= factor & (left >> 31);
      factor = (factor >>> 1) ^ (POLYNOMIAL & -(factor & 1));
    }
    return product;
  }

  private static int[] powers() {
    int[] powers = new int[3 + Long.SIZE];
    int power = 1 << 30;
    for (int k = 0; k < powers.length; k++) {
      powers[k] = power;
      power = multiply(power, power);
    }
    return powers;
  }
}
