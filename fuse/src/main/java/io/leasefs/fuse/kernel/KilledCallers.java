package io.leasefs.fuse.kernel;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;

/**
 * Answers the requests of processes that are being killed, which the kernel would otherwise keep
 * until the cluster has answered. The request's handler runs to its end, so no state is left half
 * changed. A signal that the process survives ends no wait, because it could not be told whether
 * its change was applied.
 */
final class KilledCallers {
  private static final long INTERVAL_MILLIS = 500;

  /** A request that moves to another thread is counted by both for a moment. */
  private final Multiset<Request> running = ConcurrentHashMultiset.create();

  /** The requests that were running at the last check. Used only by the timer. */
  private Set<Request> earlier = Set.of();

  KilledCallers() {
    var _ =
        Executors.newSingleThreadScheduledExecutor(
                Thread.ofPlatform().daemon().name("fuse-signals").factory())
            .scheduleWithFixedDelay(
                this::check, INTERVAL_MILLIS, INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  void begin(Request request) {
    running.add(request);
  }

  void end(Request request) {
    running.remove(request);
  }

  private void check() {
    for (Request request : earlier) {
      if (running.contains(request) && CallingThread.isBeingKilled(request.thread())) {
        request.fail(Errno.EINTR);
      }
    }
    earlier = new HashSet<>(running);
  }
}
