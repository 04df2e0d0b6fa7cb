package io.leasefs.common.checksum;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/** The CRC32C of each piece of a payload, first piece first. Immutable. */
public final class Checksums {
  public static final Checksums NONE = new Checksums(new int[0]);

  private final int[] values;

  private Checksums(int[] values) {
    this.values = values;
  }

  /** Takes ownership of the array; the caller must not use it afterwards. */
  public static Checksums owning(int[] values) {
    return values.length == 0 ? NONE : new Checksums(values);
  }

  /** Computes the checksums of the remaining bytes without changing the buffer's position. */
  public static Checksums of(ByteBuffer payload, int pieceBytes) {
    int length = payload.remaining();
    int[] values = new int[(length + pieceBytes - 1) / pieceBytes];
    ByteBuffer piece = payload.duplicate();
    CRC32C crc = new CRC32C();
    // Backwards, because a large payload has just been filled, and only its end is still in the
    // CPU's cache. That also leaves its start there, which is sent next.
    int end = payload.limit();
    for (int i = values.length - 1; i >= 0; i--) {
      int start = payload.position() + i * pieceBytes;
      crc.reset();
      crc.update(piece.limit(end).position(start));
      values[i] = (int) crc.getValue();
      end = start;
    }
    return owning(values);
  }

  /** Whether the payload has exactly these checksums. */
  public boolean match(ByteBuffer payload, int pieceBytes) {
    return equals(of(payload, pieceBytes));
  }

  /** Combines the piece checksums into the CRC32C of the whole payload, which has this length. */
  public int combined(long length, int pieceBytes) {
    int crc = 0;
    long left = length;
    for (int value : values) {
      long piece = Math.min(left, pieceBytes);
      crc = Crc32c.combine(crc, value, piece);
      left -= piece;
    }
    return crc;
  }

  public int size() {
    return values.length;
  }

  public int at(int index) {
    return values[index];
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Checksums that && Arrays.equals(values, that.values);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(values);
  }

  @Override
  public String toString() {
    return Arrays.toString(values);
  }
}
