package io.leasefs.common.model;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;

/**
 * Replaces streams in code that runs for every small file. Its lists mostly have one element, for
 * which building a stream costs more than the work, above all before the code has been optimized.
 */
public final class Loops {
  private Loops() {}

  /** Returns an unmodifiable list of the function's results. */
  public static <A, B> List<B> map(List<A> values, Function<? super A, ? extends B> function) {
    List<B> results = new ArrayList<>(values.size());
    for (A value : values) {
      results.add(function.apply(value));
    }
    return Collections.unmodifiableList(results);
  }

  public static <A> long sum(List<A> values, ToLongFunction<? super A> function) {
    long sum = 0;
    for (A value : values) {
      sum += function.applyAsLong(value);
    }
    return sum;
  }

  public static <A> boolean any(List<A> values, Predicate<? super A> condition) {
    for (A value : values) {
      if (condition.test(value)) {
        return true;
      }
    }
    return false;
  }
}
