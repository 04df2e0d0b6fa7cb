package io.leasefs.master.state.format;

import java.nio.charset.StandardCharsets;

/** A growable buffer of checkpoint content: zigzag varints and length-prefixed strings. */
public final class StateSink {
  private final VarintBuffer buffer = new VarintBuffer(64);

  public void number(long value) {
    buffer.writeSigned(value);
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
    buffer.copy(encoded, 0, encoded.length);
  }

  int size() {
    return buffer.position();
  }

  /** Returns the content and empties the buffer. */
  public byte[] drain() {
    return buffer.take();
  }
}
