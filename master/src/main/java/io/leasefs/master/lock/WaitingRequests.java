package io.leasefs.master.lock;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Requests that are answered when their result changes or their deadline passes.
 *
 * @param <K> what a request waits for
 * @param <T> its result
 */
final class WaitingRequests<K, T> {
  private static final int MAX_REQUESTS = 50_000;
  private static final int MAX_EXPIRED_PER_TICK = 1_024;

  private record Request<K, T>(
      K key,
      long deadline,
      long order,
      Supplier<T> result,
      Predicate<T> ready,
      CompletableFuture<T> reply) {}

  private final SetMultimap<K, Request<K, T>> byKey = LinkedHashMultimap.create();
  private final NavigableSet<Request<K, T>> byDeadline =
      new TreeSet<>(
          Comparator.<Request<K, T>>comparingLong(Request::deadline)
              .thenComparingLong(Request::order));
  private long nextOrder;

  /** Replies once the result is ready or throws, and with any result at the deadline. */
  void add(
      K key, long deadline, Supplier<T> result, Predicate<T> ready, CompletableFuture<T> reply) {
    Request<K, T> request = new Request<>(key, deadline, nextOrder++, result, ready, reply);
    if (answer(request, /* timedOut= */ false)) {
      return;
    }
    if (byDeadline.size() >= MAX_REQUESTS) {
      reply.completeExceptionally(
          new LeaseFsException(
              ErrorCode.BUSY, "too many requests are waiting for locks", "try again"));
      return;
    }
    byKey.put(key, request);
    byDeadline.add(request);
  }

  void wake(K key) {
    for (Request<K, T> request : List.copyOf(byKey.get(key))) {
      if (answer(request, /* timedOut= */ false)) {
        remove(request);
      }
    }
  }

  void expire(long now) {
    for (int i = 0; i < MAX_EXPIRED_PER_TICK && nextDeadline() <= now; i++) {
      Request<K, T> request = byDeadline.first();
      remove(request);
      answer(request, /* timedOut= */ true);
    }
  }

  long nextDeadline() {
    return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().deadline();
  }

  void failAll(LeaseFsException failure) {
    byDeadline.forEach(request -> request.reply().completeExceptionally(failure));
    byDeadline.clear();
    byKey.clear();
  }

  private boolean answer(Request<K, T> request, boolean timedOut) {
    try {
      T result = request.result().get();
      if (timedOut || request.ready().test(result)) {
        request.reply().complete(result);
      }
    } catch (LeaseFsException failure) {
      request.reply().completeExceptionally(failure);
    }
    return request.reply().isDone();
  }

  private void remove(Request<K, T> request) {
    byDeadline.remove(request);
    byKey.remove(request.key(), request);
  }
}
