package io.leasefs.client.meta;

import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.RequestId;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Numbers a client's changes and tracks the floor: the lowest number that still awaits an answer.
 * The master keeps results for at most {@value #WINDOW} numbers from the floor, so later changes
 * wait here. The last numbers of that window can be reserved for urgent changes.
 *
 * <p>Thread-safe; waiters are called outside the lock.
 */
final class RequestIds {
  /** The number of results that the master keeps from a client's floor. */
  static final int WINDOW = 64;

  /** About twice what a full journal of delayed changes needs, with its reservations of chunks. */
  static final int RESERVED = 24;

  private final ClientId client;
  private final TreeSet<Long> awaited = new TreeSet<>();
  private final Queue<Consumer<RequestId>> waiting = new ArrayDeque<>();
  private final Queue<Consumer<RequestId>> waitingUrgently = new ArrayDeque<>();
  private boolean reserves;
  private long next = 1;
  private long newestForgetting;

  /** Whether a thread is passing ids to waiters. */
  private boolean handingOut;

  RequestIds(ClientId client) {
    this.client = client;
  }

  ClientId client() {
    return client;
  }

  synchronized boolean isIdle() {
    return awaited.isEmpty() && waiting.isEmpty() && waitingUrgently.isEmpty();
  }

  /** Until this is called, urgent changes are treated like the others. */
  synchronized void reserveForUrgent() {
    reserves = true;
  }

  /** Raises the {@code newestForgetting} that later ids carry. It never decreases. */
  synchronized void told(long forgetting) {
    newestForgetting = Math.max(newestForgetting, forgetting);
  }

  /** Passes the next id to the callback, as soon as the window has room. */
  void take(boolean urgent, Consumer<RequestId> taker) {
    RequestId id;
    synchronized (this) {
      boolean first = urgent && reserves;
      Queue<Consumer<RequestId>> queue = first ? waitingUrgently : waiting;
      if (!queue.isEmpty() || !hasRoom(first)) {
        queue.add(taker);
        return;
      }
      id = draw();
    }
    taker.accept(id);
  }

  /**
   * Marks a request as answered or abandoned. A waiter that fails at once calls this from within
   * its callback, so only the outermost call serves the queue. A long queue would otherwise
   * overflow the stack.
   */
  void done(RequestId id) {
    synchronized (this) {
      awaited.remove(id.sequence());
      if (handingOut) {
        return;
      }
      handingOut = true;
    }
    try {
      for (Runnable next = nextWaiter(); next != null; next = nextWaiter()) {
        next.run();
      }
    } catch (RuntimeException | Error bug) {
      synchronized (this) {
        handingOut = false;
      }
      throw bug;
    }
  }

  /** Draws the id of the first waiter. Returns null, and ends the handing out, if there is none. */
  private synchronized @Nullable Runnable nextWaiter() {
    boolean urgent = !waitingUrgently.isEmpty();
    Queue<Consumer<RequestId>> queue = urgent ? waitingUrgently : waiting;
    handingOut = !queue.isEmpty() && hasRoom(urgent);
    if (!handingOut) {
      return null;
    }
    Consumer<RequestId> taker = queue.remove();
    RequestId drawn = draw();
    return () -> taker.accept(drawn);
  }

  private boolean hasRoom(boolean urgent) {
    int window = reserves && !urgent ? WINDOW - RESERVED : WINDOW;
    return awaited.isEmpty() || next < awaited.first() + window;
  }

  private RequestId draw() {
    long sequence = next++;
    awaited.add(sequence);
    return new RequestId(client, sequence, awaited.first(), newestForgetting);
  }
}
