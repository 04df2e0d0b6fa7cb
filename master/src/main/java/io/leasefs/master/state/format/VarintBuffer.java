package io.leasefs.master.state.format;

import java.util.Arrays;

/** A cursor over a byte array that reads or writes variable-length integers (LEB128). */
public final class VarintBuffer {
  private byte[] bytes;
  private int position;

  /** A buffer for reading. */
  public VarintBuffer(byte[] bytes) {
    this.bytes = bytes;
  }

  /** An empty buffer for writing, which grows as needed. */
  public VarintBuffer(int capacity) {
    this(new byte[capacity]);
  }

  public int position() {
    return position;
  }

  public boolean hasRemaining() {
    return position < bytes.length;
  }

  public void skip(int length) {
    position += length;
  }

  /** Most numbers take one byte, and skip the loop. */
  public long read() {
    return bytes[position] >= 0 ? bytes[position++] : readLong();
  }

  private long readLong() {
    long value = 0;
    for (int shift = 0; ; shift += 7) {
      byte next = bytes[position++];
      value |= (long) (next & 0x7f) << shift;
      if (next >= 0) {
        return value;
      }
    }
  }

  public long readSigned() {
    long zigzag = read();
    return (zigzag >>> 1) ^ -(zigzag & 1);
  }

  /** Reads a length and that many bytes. */
  public byte[] readBytes() {
    int length = (int) read();
    position += length;
    return Arrays.copyOfRange(bytes, position - length, position);
  }

  public void write(long value) {
    if (value >>> 7 == 0 && position < bytes.length) {
      bytes[position++] = (byte) value;
    } else {
      writeLong(value);
    }
  }

  private void writeLong(long value) {
    reserve(10);
    long rest = value;
    while ((rest & ~0x7fL) != 0) {
      bytes[position++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[position++] = (byte) rest;
  }

  public void writeSigned(long value) {
    write((value << 1) ^ (value >> 63));
  }

  public void writeBytes(byte[] value) {
    write(value.length);
    copy(value, 0, value.length);
  }

  public void copy(byte[] source, int from, int to) {
    reserve(to - from);
    System.arraycopy(source, from, bytes, position, to - from);
    position += to - from;
  }

  /** Returns what has been written and empties the buffer. */
  public byte[] take() {
    byte[] written = Arrays.copyOf(bytes, position);
    position = 0;
    return written;
  }

  private void reserve(int length) {
    if (position + length > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * (position + length));
    }
  }
}
