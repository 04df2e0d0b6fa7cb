package io.leasefs.mirror.tree;

import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * A part of a listing, which may be empty even if more follows.
 *
 * @param next the name after which the next page begins
 */
public record Page<T>(List<T> items, Optional<String> next) {
  public Page {
    items = List.copyOf(items);
  }

  <U> Page<U> map(Function<T, U> mapping) {
    return new Page<>(items.stream().map(mapping).toList(), next);
  }
}
