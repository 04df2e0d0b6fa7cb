package io.leasefs.master.cache;

import io.leasefs.common.api.Caching;
import io.leasefs.common.api.Delegating;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.model.FilePath;
import io.leasefs.master.cache.lease.CacheHolder;
import io.leasefs.master.term.Slice;
import io.leasefs.master.term.SlicedJob;
import io.leasefs.master.term.TermTasks;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The renewals whose replies wait for revocations, one per session. Control loop only. */
final class PendingRenewals {
  /** A renewal that has been applied, and whether it has extended the session. */
  record Poll(
      long acknowledged,
      boolean renewed,
      long askedMillis,
      CompletableFuture<Caching.Renewal> reply) {}

  private final Clock clock;
  private final TermTasks tasks;
  private final Supplier<Slice> slices;
  private final Map<CacheHolder, Poll> polls = new LinkedHashMap<>();
  private final SequencedSet<CacheHolder> toNotify = new LinkedHashSet<>();
  private final SlicedJob notifying;

  PendingRenewals(Clock clock, TermTasks tasks, Supplier<Slice> slices) {
    this.clock = clock;
    this.tasks = tasks;
    this.slices = slices;
    this.notifying = SlicedJob.untilDone(tasks, this::notifySome);
  }

  /** Answers when there are revocations, or after this time. */
  void park(CacheHolder holder, Poll poll, long nanos) {
    answer(holder);
    polls.put(holder, poll);
    if (holder.revocations() > poll.acknowledged()) {
      answer(holder);
      return;
    }
    // The client renews only after this reply, so a backlog of requests must not delay it.
    tasks.urgentlyAfter(
        nanos,
        () -> {
          if (poll.equals(polls.get(holder))) {
            answer(holder);
          }
        });
  }

  /** Notes a new revocation for {@link #sendRevocations}. */
  void revoked(CacheHolder holder) {
    if (polls.containsKey(holder)) {
      toNotify.add(holder);
    }
  }

  void sendRevocations() {
    if (!toNotify.isEmpty()) {
      notifying.run();
    }
  }

  void end(CacheHolder holder) {
    Poll poll = take(holder);
    if (poll != null) {
      poll.reply().complete(Caching.Renewal.ENDED);
    }
  }

  List<CompletableFuture<?>> replies() {
    return polls.values().stream().<CompletableFuture<?>>map(Poll::reply).toList();
  }

  private boolean notifySome() {
    Slice slice = slices.get();
    while (!toNotify.isEmpty() && slice.take()) {
      answer(toNotify.getFirst());
    }
    return toNotify.isEmpty();
  }

  private void answer(CacheHolder holder) {
    Poll poll = take(holder);
    if (poll != null) {
      List<FilePath> revoked = holder.send(poll.acknowledged(), clock.nanos());
      poll.reply()
          .complete(
              new Caching.Renewal(
                  /* ended= */ false,
                  poll.renewed(),
                  revoked,
                  holder.demands(revoked.size()),
                  new Delegating.LeaderTime(poll.askedMillis(), clock.wallMillis())));
    }
  }

  private @Nullable Poll take(CacheHolder holder) {
    toNotify.remove(holder);
    return polls.remove(holder);
  }
}
