package io.leasefs.common.rpc.channel;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.MessageLite;
import io.leasefs.common.concurrent.SerialExecutor;
import io.leasefs.common.rpc.data.DataConnection;
import io.netty.util.internal.ThreadExecutorMap;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;

/**
 * Collects messages until a connection's event loop gets to send them together. It never waits for
 * more. Callers bound the number of messages. Thread-safe.
 */
public final class BatchSender<T extends MessageLite> {
  /** A larger message is sent alone. */
  private static final int MAX_BATCH_BYTES = 256 << 10;

  private final Executor loop;

  /** Runs a flush that has nothing to wait for. */
  private final Executor soonest;

  private final Consumer<List<T>> send;
  private List<T> queued = new ArrayList<>();

  private BatchSender(Executor loop, Executor soonest, Consumer<List<T>> send) {
    this.loop = loop;
    this.soonest = soonest;
    this.send = send;
  }

  /** Must be called in a callback of the stream, to learn which event loop carries it. */
  public static <T extends MessageLite> BatchSender<T> overGrpc(
      Executor fallback, Consumer<List<T>> send) {
    Executor current = ThreadExecutorMap.currentExecutor();
    Executor loop = current != null ? current : MoreExecutors.newSequentialExecutor(fallback);
    return new BatchSender<>(loop, loop, send);
  }

  /** Any thread can write to a data connection, so a lone message need not wake its loop. */
  public static <T extends MessageLite> BatchSender<T> over(
      DataConnection connection, Consumer<List<T>> send) {
    Executor inOrder = SerialExecutor.direct();
    return new BatchSender<>(
        flush -> connection.execute(() -> inOrder.execute(flush)), inOrder, send);
  }

  /** Adds a message that others may soon follow. */
  public void add(T message) {
    queue(message, loop);
  }

  /** Adds a message that probably has no others to share a write with. */
  public void addLone(T message) {
    queue(message, soonest);
  }

  private void queue(T message, Executor flusher) {
    synchronized (this) {
      queued.add(message);
      if (queued.size() > 1) {
        return;
      }
    }
    try {
      flusher.execute(this::flush);
    } catch (RejectedExecutionException closed) {
      // The stream ended with its event loop.
    }
  }

  private void flush() {
    List<T> messages;
    synchronized (this) {
      messages = queued;
      queued = new ArrayList<>();
    }
    int from = 0;
    long bytes = 0;
    for (int i = 0; i < messages.size(); i++) {
      int size = messages.get(i).getSerializedSize();
      if (i > from && bytes + size > MAX_BATCH_BYTES) {
        send.accept(messages.subList(from, i));
        from = i;
        bytes = 0;
      }
      bytes += size;
    }
    send.accept(messages.subList(from, messages.size()));
  }
}
