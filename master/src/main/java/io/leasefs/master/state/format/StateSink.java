package io.leasefs.master.state.format;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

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

  /** Writes a count and that many items. */
  public <T> void list(Collection<T> values, Consumer<T> writer) {
    number(values.size());
    values.forEach(writer);
  }

  /** Writes a flag, and the value if there is one. */
  public <T> void optional(Optional<T> value, Consumer<T> writer) {
    flag(value.isPresent());
    value.ifPresent(writer);
  }

  /** Writes a count and that many numbers. */
  public void numbers(Collection<Long> values) {
    list(values, this::number);
  }

  /** Writes a count and that many keys, each with its value. */
  public void pairs(Map<Long, Long> values) {
    number(values.size());
    values.forEach((key, value) -> {
      number(key);
      number(value);
    });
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
