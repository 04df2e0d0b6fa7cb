package io.leasefs.master.leader;

import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import io.leasefs.common.api.Following;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.security.Identity;
import io.leasefs.master.state.StateView;
import io.leasefs.master.term.StateReads;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;

/**
 * The requests that wait for changes below a directory. Control loop only.
 *
 * <p>A log entry only sets a flag. A <i>round</i> then looks at the new records once, wakes the
 * requests that wait for their directories, and answers as many as fit in a millisecond, taking the
 * directories in turns. While the log grows, a pause follows each round, so followers get a small
 * share of the control loop however many they are.
 */
public final class ChangeFollowers {
  private static final int MAX_REQUESTS = 20_000;
  private static final long ROUND_NANOS = 1_000_000;
  private static final long PAUSE_NANOS = 20_000_000;

  /** Ends a round under a simulated clock, which stands still. */
  private static final int ROUND_READS = 100;

  private static final class Request {
    final long deadline;
    final long order;
    final Optional<Identity> caller;
    final CompletableFuture<Following.Page> reply;
    Following.Query query;

    /** Its keys in {@link #asleep}. */
    List<Long> keys = List.of();

    Request(
        long deadline,
        long order,
        Following.Query query,
        Optional<Identity> caller,
        CompletableFuture<Following.Page> reply) {
      this.deadline = deadline;
      this.order = order;
      this.query = query;
      this.caller = caller;
      this.reply = reply;
    }
  }

  private final SetMultimap<Long, Request> asleep = LinkedHashMultimap.create();
  private final NavigableSet<Request> byDeadline =
      new TreeSet<>(
          Comparator.<Request>comparingLong(one -> one.deadline)
              .thenComparingLong(one -> one.order));
  private final SequencedMap<FilePath, Queue<Request>> awake = new LinkedHashMap<>();
  private final StateReads metadata;
  private final Clock clock;
  private int awakeCount;
  private long nextOrder;

  /** No sleeping request needs the records up to this position. */
  private long seenPosition;

  private boolean logHasGrown;
  private long lastRoundNanos;

  ChangeFollowers(StateReads metadata, Clock clock) {
    this.metadata = metadata;
    this.clock = clock;
    this.lastRoundNanos = clock.nanos() - PAUSE_NANOS;
  }

  /** Replies with the first changes, or with none when the query's time is over. */
  public void add(
      Following.Query query, Optional<Identity> caller, CompletableFuture<Following.Page> reply) {
    if (awakeCount + byDeadline.size() >= MAX_REQUESTS) {
      throw new LeaseFsException(
          ErrorCode.BUSY, "too many requests are waiting for changes", "try again");
    }
    long deadline = clock.nanos() + Math.min(query.waitNanos(), Following.MAX_WAIT_NANOS);
    wake(new Request(deadline, nextOrder++, query, caller, reply));
  }

  /** Called for each applied log entry. */
  void entryApplied() {
    logHasGrown = true;
  }

  /** When {@link #tick} has work. */
  long nextDeadline() {
    long earliest = lastRoundNanos + (logHasGrown ? PAUSE_NANOS : 0);
    if (awakeCount > 0 || (logHasGrown && !byDeadline.isEmpty())) {
      return earliest;
    }
    return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.first().deadline;
  }

  void tick(long now) {
    if (now < nextDeadline()) {
      return;
    }
    logHasGrown = false;
    long seen = asleep.isEmpty() ? Long.MAX_VALUE : seenPosition;
    seenPosition =
        metadata.read(view -> view.feeds().changedKeys(seen, asleep.keySet(), this::wake));
    while (!byDeadline.isEmpty() && byDeadline.first().deadline <= now) {
      wake(byDeadline.first());
    }
    for (int reads = 0; awakeCount > 0 && reads < ROUND_READS; reads++) {
      serve(nextAwake(), now);
      if (clock.nanos() - now >= ROUND_NANOS) {
        break;
      }
    }
    lastRoundNanos = clock.nanos();
  }

  void close(LeaseFsException failure) {
    List.copyOf(byDeadline).forEach(this::wake);
    while (awakeCount > 0) {
      nextAwake().reply.completeExceptionally(failure);
    }
  }

  private void wake(long key) {
    List.copyOf(asleep.get(key)).forEach(this::wake);
  }

  private void wake(Request request) {
    request.keys.forEach(key -> asleep.remove(key, request));
    byDeadline.remove(request);
    awake.computeIfAbsent(request.query.directory(), _ -> new ArrayDeque<>()).add(request);
    awakeCount++;
  }

  private Request nextAwake() {
    var turn = awake.pollFirstEntry();
    Request request = turn.getValue().remove();
    if (!turn.getValue().isEmpty()) {
      awake.put(turn.getKey(), turn.getValue());
    }
    awakeCount--;
    return request;
  }

  private void serve(Request request, long now) {
    try {
      Following.Page page = metadata.read(view -> read(view, request));
      if (!page.changes().isEmpty() || request.deadline <= now) {
        request.reply.complete(page);
      } else if (page.caughtUp()) {
        request.keys.forEach(key -> asleep.put(key, request));
        byDeadline.add(request);
      } else {
        wake(request);
      }
    } catch (RuntimeException e) {
      request.reply.completeExceptionally(e);
    }
  }

  /** The keys must be from the same state as the page. */
  private static Following.Page read(StateView view, Request request) {
    Following.Page page = view.follow(request.query, request.caller);
    request.query = request.query.at(page.cursor());
    request.keys = view.feeds().keysOf(request.query.directory());
    return page;
  }
}
