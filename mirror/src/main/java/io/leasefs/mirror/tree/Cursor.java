package io.leasefs.mirror.tree;

import static java.util.concurrent.CompletableFuture.completedFuture;

import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** A sequence whose next item may need a request. One call runs at a time. */
interface Cursor<T> {
  /** The next item, or nothing at the end. */
  CompletableFuture<Optional<T>> next();

  default Cursor<T> followedBy(Cursor<T> rest) {
    return () -> next().thenCompose(item -> item.isPresent() ? completedFuture(item) : rest.next());
  }

  static <T> Cursor<T> of(Iterator<T> items) {
    return () -> completedFuture(items.hasNext() ? Optional.of(items.next()) : Optional.empty());
  }

  /** Holds one page at a time. */
  static <T> Cursor<T> ofPages(Function<String, CompletableFuture<Page<T>>> pageAfter) {
    return new Cursor<>() {
      private final Queue<T> items = new ArrayDeque<>();
      private Optional<String> after = Optional.of("");

      @Override
      public CompletableFuture<Optional<T>> next() {
        if (!items.isEmpty() || after.isEmpty()) {
          return completedFuture(Optional.ofNullable(items.poll()));
        }
        return pageAfter
            .apply(after.get())
            .thenCompose(page -> {
              items.addAll(page.items());
              after = page.next();
              return next();
            });
      }
    };
  }
}
