package io.leasefs.s3.checksum;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** CRC-64/NVME, computed eight bytes at a time. */
final class Crc64Nvme implements java.util.zip.Checksum {
  /** Entry {@code 256 * n + b} is the remainder of byte b followed by n zero bytes. */
  private static final long[] TABLE = table();

  private long crc = -1;

  private static long[] table() {
    long[] table = new long[8 * 256];
    for (int i = 0; i < table.length; i++) {
      long value = i < 256 ? i : table[i - 256];
      for (int bit = 0; bit < 8; bit++) {
        value = CrcPolynomial.CRC64NVME.timesX(value);
      }
      table[i] = value;
    }
    return table;
  }

  @Override
  public void update(int next) {
    crc = TABLE[(int) (crc ^ next) & 0xff] ^ (crc >>> 8);
  }

  @Override
  public void update(byte[] bytes, int offset, int length) {
    ByteBuffer input = ByteBuffer.wrap(bytes, offset, length).order(ByteOrder.LITTLE_ENDIAN);
    while (input.remaining() >= 8) {
      long word = crc ^ input.getLong();
      long next = 0;
      for (int i = 0; i < 8; i++) {
        next ^= TABLE[(7 - i) * 256 + ((int) (word >>> (8 * i)) & 0xff)];
      }
      crc = next;
    }
    while (input.hasRemaining()) {
      update(input.get());
    }
  }

  @Override
  public long getValue() {
    return ~crc;
  }

  @Override
  public void reset() {
    crc = -1;
  }
}
