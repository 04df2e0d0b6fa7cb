package io.leasefs.master.state.format;

import java.nio.charset.StandardCharsets;

/** Reads checkpoint content: the values that were written to a {@link StateSink}, in order. */
public interface StateSource {
  /** The checkpoint's format version. */
  int format();

  long number();

  byte[] bytes();

  default boolean flag() {
    return number() != 0;
  }

  default String text() {
    return new String(bytes(), StandardCharsets.UTF_8);
  }
}
