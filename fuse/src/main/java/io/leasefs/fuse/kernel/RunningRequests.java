package io.leasefs.fuse.kernel;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLongArray;

/**
 * The requests that are being served. It answers those of processes that are being killed, which
 * the kernel would otherwise keep until the cluster has answered. The request's handler runs to its
 * end, so no state is left half changed. A signal that the process survives ends no wait, because
 * it could not be told whether its change was applied.
 */
final class RunningRequests {

  /** A request that moves to another thread is counted by both for a moment. */
  private final Multiset<Request> running = ConcurrentHashMultiset.create();

  /** The requests that were running at the last check. Used only by the timer. */
  private Set<Request> earlier = Set.of();

  private volatile boolean refusing;
  private final AtomicLongArray received = new AtomicLongArray(Dispatcher.SLOTS);

  void count(Slot slot) {
    received.incrementAndGet(slot.index);
  }

  Map<String, Long> counts() {
    Map<String, Long> counts = new TreeMap<>();
    for (Slot slot : Slot.values()) {
      counts.put(slot.name(), received.get(slot.index));
    }
    return counts;
  }

  /** Runs a handler. It replies last, so one that throws has not replied. */
  void serve(Request request, Runnable handler, Operations fs) {
    try {
      if (!begin(request)) {
        throw Errno.ENOTCONN.exception();
      }
      handler.run();
    } catch (Throwable failure) {
      request.fail(fs.errnoOf(failure));
    } finally {
      end(request);
    }
  }

  /** Returns false if the request must be refused. */
  boolean begin(Request request) {
    running.add(request);
    return !refusing;
  }

  /** Fails the running requests and all later ones. */
  void refuseAll() {
    refusing = true;
    running.forEach(request -> request.fail(Errno.ENOTCONN));
  }

  void end(Request request) {
    running.remove(request);
  }

  /** Leaves out requests for locks, because programs wait for those on purpose. */
  Optional<WaitingCall> oldest() {
    return running.elementSet().stream()
        .filter(request -> request.slot != Slot.SETLK && request.slot != Slot.FLOCK)
        .filter(request -> !request.isGone())
        .min(Comparator.comparingLong(request -> request.receivedNanos))
        .map(request ->
            new WaitingCall(
                request.slot.name(), request.inode(), request.thread(), request.receivedNanos));
  }

  void failKilled() {
    for (Request request : earlier) {
      if (running.contains(request) && CallingThread.isBeingKilled(request.thread())) {
        request.fail(Errno.EINTR);
      }
    }
    earlier = new HashSet<>(running);
  }
}
