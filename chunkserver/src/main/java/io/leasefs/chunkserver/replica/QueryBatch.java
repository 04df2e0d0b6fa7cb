package io.leasefs.chunkserver.replica;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Batches reads that wait for another replica's answer to a query, such as the primary's commit
 * point. A read may only use a query that was sent after the read arrived. One query is in flight
 * at a time, and reads that arrive meanwhile share the next.
 */
final class QueryBatch {
  private static final long RETRY_NANOS = 300_000_000;

  private final LongConsumer ask;
  private List<WaitingRead> asked = new ArrayList<>();
  private List<WaitingRead> next = new ArrayList<>();
  private long number;
  private long askedAt;

  record WaitingRead(long ticket, long since) {}

  /** {@code ask} sends the query with the given number. */
  QueryBatch(LongConsumer ask) {
    this.ask = ask;
  }

  void add(long ticket, long now) {
    next.add(new WaitingRead(ticket, now));
    launch(now);
  }

  private void launch(long now) {
    if (asked.isEmpty() && !next.isEmpty()) {
      List<WaitingRead> free = asked;
      asked = next;
      next = free;
      number++;
      askedAt = now;
      ask.accept(number);
    }
  }

  /** Removes and returns the reads that waited for this answer. Returns none for a stale answer. */
  List<WaitingRead> answered(long answeredNumber, long now) {
    if (answeredNumber != number || asked.isEmpty()) {
      return List.of();
    }
    List<WaitingRead> done = asked;
    asked = new ArrayList<>();
    launch(now);
    return done;
  }

  /** Removes and returns all waiting reads. */
  List<WaitingRead> drain() {
    List<WaitingRead> all = new ArrayList<>(asked);
    all.addAll(next);
    asked.clear();
    next.clear();
    return all;
  }

  /** Removes and returns the reads that timed out, and resends a query that may have been lost. */
  List<WaitingRead> tick(long now, long timeoutNanos) {
    List<WaitingRead> expired = new ArrayList<>();
    removeExpired(asked, expired, now, timeoutNanos);
    removeExpired(next, expired, now, timeoutNanos);
    if (asked.isEmpty()) {
      launch(now);
    } else if (now - askedAt >= RETRY_NANOS) {
      askedAt = now;
      ask.accept(number);
    }
    return expired;
  }

  private static void removeExpired(
      List<WaitingRead> from, List<WaitingRead> expired, long now, long timeoutNanos) {
    from.removeIf(read -> now - read.since() >= timeoutNanos && expired.add(read));
  }

  void drop(long ticket) {
    asked.removeIf(read -> read.ticket() == ticket);
    next.removeIf(read -> read.ticket() == ticket);
  }

  int size() {
    return asked.size() + next.size();
  }
}
