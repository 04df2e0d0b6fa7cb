package io.leasefs.simulator.runtime;

import io.leasefs.common.edge.Scheduler.Cancellable;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * Transmits the messages of one direction of a stream in order, as the links and the receiver's
 * window allow. Only payload takes time and space.
 */
final class SendQueue {
  /** With this much unsent payload, the sender is not ready. */
  static final int BUFFER_BYTES = 256 << 10;

  /** No further payload is transmitted while the receiver has not consumed this much. */
  static final int WINDOW_BYTES = 2 << 20;

  private record Message(String what, int bytes, Runnable transmitted) {}

  private final Links links;
  private final Host from;
  private final Host to;
  private final Runnable becameReady;
  private final ArrayDeque<Message> unsent = new ArrayDeque<>();
  private @Nullable Cancellable transfer;
  private long unsentBytes;
  private long unconsumedBytes;

  SendQueue(Links links, Host from, Host to, Runnable becameReady) {
    this.links = links;
    this.from = from;
    this.to = to;
    this.becameReady = becameReady;
  }

  boolean isReady() {
    return unsentBytes < BUFFER_BYTES;
  }

  void add(String what, int bytes, Runnable transmitted) {
    unsent.addLast(new Message(what, bytes, transmitted));
    unsentBytes += bytes;
    transmit();
  }

  /** The receiving process has taken a message. */
  void consumed(int bytes) {
    unconsumedBytes -= bytes;
    transmit();
  }

  /** Drops whatever has not been transmitted. */
  void clear() {
    unsent.clear();
    unsentBytes = 0;
    if (transfer != null) {
      transfer.cancel();
      transfer = null;
    }
  }

  private void transmit() {
    while (transfer == null && !unsent.isEmpty() && unconsumedBytes < WINDOW_BYTES) {
      Message first = unsent.getFirst();
      if (first.bytes() > 0 && Links.areLimited(from, to)) {
        transfer = links.transfer(from, to, first.what(), first.bytes(), this::transferred);
      } else {
        removeFirst();
      }
    }
  }

  private void transferred() {
    transfer = null;
    removeFirst();
    transmit();
  }

  private void removeFirst() {
    boolean wasReady = isReady();
    Message message = unsent.removeFirst();
    unsentBytes -= message.bytes();
    unconsumedBytes += message.bytes();
    message.transmitted().run();
    if (!wasReady && isReady()) {
      becameReady.run();
    }
  }
}
