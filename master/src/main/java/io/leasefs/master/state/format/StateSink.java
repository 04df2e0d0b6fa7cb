package io.leasefs.master.state.format;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** A growable buffer of checkpoint content: zigzag varints and length-prefixed strings. */
public final class StateSink {
  private static final int MAX_NUMBER_BYTES = 10;

  private byte[] buffer = new byte[64];
  private int size;

  public void number(long value) {
    reserve(MAX_NUMBER_BYTES);
    long left = (value << 1) ^ (value >> 63);
    while ((left & ~0x7fL) != 0) {
      buffer[size++] = (byte) (left | 0x80);
      left >>>= 7;
    }
    buffer[size++] = (byte) left;
  }

  public void flag(boolean value) {
    number(value ? 1 : 0);
  }

  public void bytes(byte[] value) {
    number(value.length);
    raw(value);
  }

  public void text(String value) {
    bytes(value.getBytes(StandardCharsets.UTF_8));
  }

  /** Appends content that is already encoded. */
  void raw(byte[] encoded) {
    reserve(encoded.length);
    System.arraycopy(encoded, 0, buffer, size, encoded.length);
    size += encoded.length;
  }

  int size() {
    return size;
  }

  /** Returns the content and empties the buffer. */
  public byte[] drain() {
    byte[] content = Arrays.copyOf(buffer, size);
    size = 0;
    return content;
  }

  private void reserve(int bytes) {
    if (buffer.length - size < bytes) {
      buffer = Arrays.copyOf(buffer, Math.max(2 * buffer.length, size + bytes));
    }
  }
}
