package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.PeerMessage;
import java.util.ArrayDeque;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * The send queue of one stream. It keeps messages in order across threads, holds no lock while it
 * sends, and buffers them while the stream is not ready.
 */
final class Outlet {
  private final Consumer<PeerMessage> stream;
  private final BooleanSupplier ready;
  private final long maxQueuedBytes;
  private final PayloadReferences payloads;

  /** Guarded by this. */
  private final ArrayDeque<PeerMessage> queue = new ArrayDeque<>();

  /** Guarded by this. */
  private long queuedBytes;

  /** Whether a thread is sending; only one may at a time. Guarded by this. */
  private boolean sending;

  /** Guarded by this. */
  private boolean closed;

  Outlet(
      Consumer<PeerMessage> stream,
      BooleanSupplier ready,
      long maxQueuedBytes,
      PayloadReferences payloads) {
    this.stream = stream;
    this.ready = ready;
    this.maxQueuedBytes = maxQueuedBytes;
    this.payloads = payloads;
  }

  /** Queues a message. Returns false, and drops it, if the queue is closed or over its limit. */
  boolean put(PeerMessage message) {
    synchronized (this) {
      if (closed || queuedBytes > maxQueuedBytes) {
        return false;
      }
      payloads.retain(PeerPayloads.of(message));
      queue.addLast(message);
      queuedBytes += bytes(message);
    }
    drain();
    return true;
  }

  /** Sends queued messages while the stream is ready. */
  void drain() {
    while (true) {
      PeerMessage next;
      synchronized (this) {
        if (sending || closed || queue.isEmpty() || !ready.getAsBoolean()) {
          return;
        }
        sending = true;
        next = queue.removeFirst();
        queuedBytes -= bytes(next);
      }
      try {
        stream.accept(next);
      } finally {
        payloads.release(PeerPayloads.of(next));
        synchronized (this) {
          sending = false;
        }
      }
    }
  }

  /** Drops all queued and future messages. */
  synchronized void close() {
    closed = true;
    queue.forEach(message -> payloads.release(PeerPayloads.of(message)));
    queue.clear();
    queuedBytes = 0;
  }

  /** Estimates the memory that a message occupies. */
  private static long bytes(PeerMessage message) {
    return 256L + PeerPayloads.of(message).remaining();
  }
}
