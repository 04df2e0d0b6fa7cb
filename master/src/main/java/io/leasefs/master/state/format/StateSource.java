package io.leasefs.master.state.format;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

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

  /** Like {@link #repeat}, for a section that the formats before this one lack. */
  default void repeatSince(int firstFormat, Runnable readItem) {
    if (format() >= firstFormat) {
      repeat(readItem);
    }
  }

  /** Reads what {@link StateSink#list} has written. */
  default <T> List<T> list(Supplier<T> reader) {
    List<T> values = new ArrayList<>();
    repeat(() -> values.add(reader.get()));
    return values;
  }

  /** Reads what {@link StateSink#optional} has written. */
  default <T> Optional<T> optional(Supplier<T> reader) {
    return flag() ? Optional.of(reader.get()) : Optional.empty();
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
