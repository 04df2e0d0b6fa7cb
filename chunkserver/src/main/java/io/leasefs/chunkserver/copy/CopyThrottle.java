package io.leasefs.chunkserver.copy;

import io.leasefs.common.api.Copies;
import io.leasefs.common.edge.Clock;
import io.leasefs.common.edge.Scheduler;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongConsumer;

/** Lets copies take their steps in turn, when the {@link CopyPacer} allows. Thread-safe. */
public final class CopyThrottle {
  private record Waiter(CopyJob job, long maxBytes, LongConsumer step) {}

  private final Scheduler scheduler;
  private final Clock clock;

  // Guarded by this. Each running copy has at most one entry.
  private final List<Waiter> waiting = new ArrayList<>();
  private final Map<CopyJob, CopyPacer.Step> running = new HashMap<>();
  private final CopyPacer pacer;
  private Copies.Rate rate = Copies.Rate.DEFAULT;
  private Scheduler.Cancellable timer = () -> {};

  public CopyThrottle(Scheduler scheduler, Clock clock) {
    this.scheduler = scheduler;
    this.clock = clock;
    this.pacer = new CopyPacer(clock.nanos());
  }

  public synchronized Copies.Rate rate() {
    return rate;
  }

  /** Adopts a master's rate, unless a newer one is known. */
  public synchronized void setRate(Copies.Rate next) {
    if (!rate.equals(next) && !rate.isNewerThan(next)) {
      rate = next;
      pacer.setRate(next.bytesPerSecond(), clock.nanos());
      dispatch();
    }
  }

  /** Queues the job's next step, which gets its size and must only hand its work to an executor. */
  synchronized void await(CopyJob job, long maxBytes, LongConsumer step) {
    waiting.add(new Waiter(job, maxBytes, step));
    dispatch();
  }

  /** Ends the job's step, if it has one. */
  synchronized void endStep(CopyJob job, long bytes) {
    CopyPacer.Step step = running.remove(job);
    if (step != null) {
      pacer.end(step, bytes, clock.nanos());
      dispatch();
    }
  }

  /** Starts the steps that are due. To be called after a job has changed. */
  synchronized void dispatch() {
    long now = clock.nanos();
    long soonest = Long.MAX_VALUE;
    for (Waiter waiter : List.copyOf(waiting)) {
      Copies.Priority priority = waiter.job.priority();
      long delay = waiter.job.cancelled ? 0 : pacer.delayNanos(priority, now);
      if (delay > 0) {
        soonest = Math.min(soonest, delay);
      } else {
        long bytes = Math.min(waiter.maxBytes, pacer.stepBytes(priority));
        waiting.remove(waiter);
        running.put(waiter.job, pacer.start(priority, bytes, now));
        waiter.step.accept(bytes);
      }
    }
    timer.cancel();
    timer = soonest == Long.MAX_VALUE ? () -> {} : scheduler.after(soonest, this::dispatch);
  }
}
