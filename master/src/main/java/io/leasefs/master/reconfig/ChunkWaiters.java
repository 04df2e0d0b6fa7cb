package io.leasefs.master.reconfig;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.lease.Deadlines;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.term.ControlSettings;
import io.leasefs.master.term.StateReads;
import io.leasefs.master.term.Term;
import io.leasefs.master.term.TermContext;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Requests that wait, with a deadline, for a chunk to reach some state. */
public final class ChunkWaiters {
  private static final int CHUNKS_PER_TICK = 256;

  private record Waiter(long deadlineNanos, Predicate<ChunkEntry> usable, Consumer<Boolean> done) {}

  private final ListMultimap<ChunkHandle, Waiter> waiters =
      MultimapBuilder.treeKeys().arrayListValues().build();
  private final Deadlines<ChunkHandle> deadlines = new Deadlines<>();
  private final ControlSettings settings;
  private final Term term;
  private final StateReads metadata;

  ChunkWaiters(TermContext context) {
    this.settings = context.settings();
    this.term = context.term();
    this.metadata = context.metadata();
  }

  /**
   * Calls back once: true when the chunk is usable; false at the deadline, if the chunk is gone, or
   * if too many requests are waiting.
   */
  public void await(
      ChunkHandle chunk, Predicate<ChunkEntry> usable, long deadlineNanos, Consumer<Boolean> done) {
    ChunkEntry entry = metadata.chunk(chunk);
    if (entry == null || usable.test(entry)) {
      done.accept(entry != null);
    } else if (!term.serving() || waiters.size() >= settings.limits().maxPending()) {
      done.accept(false);
    } else {
      waiters.put(chunk, new Waiter(deadlineNanos, usable, done));
      deadlines.setIfEarlier(chunk, deadlineNanos);
    }
  }

  /** Releases the waiters whose condition now holds. */
  public void chunkChanged(ChunkHandle chunk) {
    if (waiters.containsKey(chunk)) {
      ChunkEntry entry = metadata.chunk(chunk);
      release(chunk, waiter -> entry == null || waiter.usable.test(entry), entry != null);
    }
  }

  long nextDeadline() {
    return deadlines.next();
  }

  /** Releases the waiters whose deadline is not after {@code now}. */
  void expire(long now) {
    for (int i = 0; i < CHUNKS_PER_TICK && deadlines.hasDue(now); i++) {
      release(deadlines.removeFirst(), waiter -> waiter.deadlineNanos <= now, /* usable= */ false);
    }
  }

  void releaseAll() {
    List.copyOf(waiters.keySet()).forEach(chunk -> release(chunk, _ -> true, /* usable= */ false));
  }

  private void release(ChunkHandle chunk, Predicate<Waiter> due, boolean usable) {
    List<Waiter> released = new ArrayList<>();
    List<Waiter> remaining = new ArrayList<>();
    for (Waiter waiter : waiters.get(chunk)) {
      (due.test(waiter) ? released : remaining).add(waiter);
    }
    waiters.replaceValues(chunk, remaining);
    deadlines.remove(chunk);
    remaining.forEach(waiter -> deadlines.setIfEarlier(chunk, waiter.deadlineNanos));
    released.forEach(waiter -> waiter.done.accept(usable));
  }
}
