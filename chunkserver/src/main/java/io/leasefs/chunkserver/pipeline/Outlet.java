package io.leasefs.chunkserver.pipeline;

import io.leasefs.common.api.PeerMessage;
import io.leasefs.common.model.ChunkHandle;
import java.util.ArrayDeque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The send queue of one stream. Chunks take turns, and the messages of each stay in order. It holds
 * no lock while it sends, and buffers messages while the stream is not ready.
 */
final class Outlet {
  private final Consumer<PeerMessage> stream;
  private final BooleanSupplier ready;
  private final long maxQueuedBytes;
  private final FlightBudget budget;
  private final PayloadReferences payloads;

  // Guarded by this.
  private final LinkedHashMap<ChunkHandle, ArrayDeque<PeerMessage>> queues = new LinkedHashMap<>();
  private long queuedBytes;
  private boolean sending;
  private boolean closed;

  Outlet(
      Consumer<PeerMessage> stream,
      BooleanSupplier ready,
      long maxQueuedBytes,
      FlightBudget budget,
      PayloadReferences payloads) {
    this.stream = stream;
    this.ready = ready;
    this.maxQueuedBytes = maxQueuedBytes;
    this.budget = budget;
    this.payloads = payloads;
  }

  /**
   * Sends or queues a message. Returns false, and drops it, if the queue is closed or over its
   * limit. The caller holds a reference to the payload.
   */
  boolean put(PeerMessage message) {
    boolean atOnce;
    synchronized (this) {
      if (closed || queuedBytes > maxQueuedBytes) {
        return false;
      }
      atOnce = !sending && queues.isEmpty() && ready.getAsBoolean();
      if (atOnce) {
        sending = true;
      } else {
        payloads.retain(PeerPayloads.of(message));
        queues.computeIfAbsent(message.chunk(), _ -> new ArrayDeque<>()).addLast(message);
        queuedBytes += bytes(message);
        budget.take(bytes(message));
      }
    }
    if (atOnce) {
      send(message);
    }
    drain();
    return true;
  }

  /** Sends queued messages while the stream is ready. */
  void drain() {
    for (PeerMessage next = take(); next != null; next = take()) {
      try {
        send(next);
      } finally {
        release(next);
      }
    }
  }

  private void send(PeerMessage message) {
    try {
      stream.accept(message);
    } finally {
      synchronized (this) {
        sending = false;
      }
    }
  }

  /** Returns the next message, unless the stream is not ready or another thread is sending. */
  private synchronized @Nullable PeerMessage take() {
    if (sending || queues.isEmpty() || !ready.getAsBoolean()) {
      return null;
    }
    sending = true;
    ArrayDeque<PeerMessage> queue = queues.pollFirstEntry().getValue();
    PeerMessage next = queue.removeFirst();
    if (!queue.isEmpty()) {
      queues.put(next.chunk(), queue);
    }
    queuedBytes -= bytes(next);
    return next;
  }

  /** Drops the queued messages of one chunk. */
  void drop(ChunkHandle chunk) {
    ArrayDeque<PeerMessage> dropped;
    synchronized (this) {
      dropped = queues.remove(chunk);
      if (dropped == null) {
        return;
      }
      queuedBytes -= dropped.stream().mapToLong(Outlet::bytes).sum();
    }
    dropped.forEach(this::release);
  }

  /** Drops all queued and future messages. */
  void close() {
    List<ChunkHandle> chunks;
    synchronized (this) {
      closed = true;
      chunks = List.copyOf(queues.keySet());
    }
    chunks.forEach(this::drop);
  }

  private void release(PeerMessage message) {
    budget.release(bytes(message));
    payloads.release(PeerPayloads.of(message));
  }

  /** Estimates the memory that a message occupies. */
  private static long bytes(PeerMessage message) {
    return 256L + PeerPayloads.of(message).remaining();
  }
}
