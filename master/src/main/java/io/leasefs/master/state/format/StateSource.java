package io.leasefs.master.state.format;

import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;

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

  /** Reads a count, and then that many items. */
  default void repeat(Runnable readItem) {
    for (long left = number(); left > 0; left--) {
      readItem.run();
    }
  }

  /** Reads what {@link StateSink#numbers} has written. */
  default void numbers(LongConsumer to) {
    repeat(() -> to.accept(number()));
  }

  /** Reads what {@link StateSink#pairs} has written. */
  default void pairs(BiConsumer<Long, Long> to) {
    repeat(() -> to.accept(number(), number()));
  }
}
