package io.leasefs.master.term;

import io.leasefs.common.edge.Clock;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.SequencedSet;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Applies one action to many items without holding up the control loop. As many as fit in a {@link
 * Slice} are handled at once, and the rest in later tasks. An item that is waiting is not added
 * again, so the action must read the current state. Control loop only.
 */
public final class Backlog<T> {
  private static final int SLICE_ITEMS = 1_024;

  /** A call this soon after the last work shares its slice, because it may be in the same task. */
  private static final long SHARED_SLICE_NANOS = 1_000_000;

  /** Limits {@link #poll} to 10,000 items per second. */
  private static final long POLL_NANOS_PER_ITEM = 100_000;

  /** After a round of {@link #poll} that needed several tasks, it rests this many times as long. */
  private static final int REST_PER_WORK = 4;

  /** Bounds that rest, because the round may have included a pause of the whole process. */
  private static final long MAX_REST_NANOS_PER_ITEM = 4_000_000;

  private record Round(long startNanos, int items) {}

  private final SequencedSet<T> waiting = new LinkedHashSet<>();
  private final Clock clock;
  private final Executor later;
  private final Consumer<T> action;
  private Slice slice;
  private long sharedUntilNanos = Long.MIN_VALUE;
  private long nextPollNanos = Long.MIN_VALUE;
  private boolean scheduled;

  /** The round of {@link #poll} that has items waiting, if any. */
  private @Nullable Round round;

  public Backlog(Clock clock, Executor later, Consumer<T> action) {
    this.clock = clock;
    this.later = later;
    this.action = action;
    this.slice = new Slice(clock, SLICE_ITEMS);
  }

  public void addAll(Collection<? extends T> items) {
    waiting.addAll(items);
    if (!waiting.isEmpty() && clock.nanos() >= sharedUntilNanos) {
      startSlice();
    }
    work();
  }

  /**
   * For items that are checked again and again: adds them unless the last round is too recent. The
   * more items there are, and the slower the machine is, the less often each is checked. Rounds
   * that followed each other without a rest would keep clients' requests from ever running.
   */
  public void poll(Collection<? extends T> items) {
    long now = clock.nanos();
    if (round == null && now >= nextPollNanos) {
      int count = items.size();
      nextPollNanos = now + count * POLL_NANOS_PER_ITEM;
      addAll(items);
      round = waiting.isEmpty() ? null : new Round(now, count);
    }
  }

  /** Handles the item out of turn, if it is waiting. */
  public void handleNow(T item) {
    if (waiting.remove(item)) {
      action.accept(item);
    }
  }

  private void startSlice() {
    slice = new Slice(clock, SLICE_ITEMS);
    sharedUntilNanos = clock.nanos() + SHARED_SLICE_NANOS;
  }

  private void work() {
    try {
      while (!waiting.isEmpty() && slice.take()) {
        action.accept(waiting.removeFirst());
        sharedUntilNanos = clock.nanos() + SHARED_SLICE_NANOS;
      }
    } finally {
      if (!waiting.isEmpty() && !scheduled) {
        scheduled = true;
        later.execute(this::resume);
      }
    }
  }

  private void resume() {
    scheduled = false;
    startSlice();
    try {
      work();
    } finally {
      if (round != null && waiting.isEmpty()) {
        restAfter(round);
        round = null;
      }
    }
  }

  private void restAfter(Round ended) {
    long now = clock.nanos();
    long rest =
        Math.min(REST_PER_WORK * (now - ended.startNanos), ended.items * MAX_REST_NANOS_PER_ITEM);
    nextPollNanos = Math.max(nextPollNanos, now + rest);
  }
}
