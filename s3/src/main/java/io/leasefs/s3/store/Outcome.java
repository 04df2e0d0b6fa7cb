package io.leasefs.s3.store;

import io.leasefs.common.error.LeaseFsException;
import io.leasefs.s3.protocol.S3Error;
import io.leasefs.s3.protocol.S3Exception;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The result or the failure of one of many steps that succeed or fail independently. */
public record Outcome<T>(@Nullable T value, @Nullable RuntimeException failure) {
  static <T> Outcome<T> of(Supplier<T> step) {
    try {
      return new Outcome<>(step.get(), null);
    } catch (S3Exception | LeaseFsException failure) {
      return new Outcome<>(null, failure);
    }
  }

  /** After an outage each further step would wait for the same timeout, so they share its error. */
  public static <A, T> List<Outcome<T>> each(List<A> items, Function<A, T> step) {
    List<Outcome<T>> all = new ArrayList<>();
    for (A item : items) {
      all.add(
          !all.isEmpty() && all.getLast().isOutage() ? all.getLast() : of(() -> step.apply(item)));
    }
    return all;
  }

  /** Returns the result, or throws the failure. */
  public T get() {
    if (failure != null) {
      throw failure;
    }
    return Objects.requireNonNull(value);
  }

  public boolean succeeded() {
    return failure == null;
  }

  /** Whether a change failed only because its path is no longer as it was seen. */
  boolean isStale() {
    return failure instanceof LeaseFsException known && GuardedChanges.isStale(known);
  }

  private boolean isOutage() {
    var shown = failure instanceof LeaseFsException known ? S3Exception.of(known) : failure;
    return shown instanceof S3Exception it
        && it.error() == S3Error.SERVICE_UNAVAILABLE
        && !isStale();
  }
}
