package io.leasefs.common.rpc.channel;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.MessageLite;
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
  private final Consumer<List<T>> send;
  private List<T> queued = new ArrayList<>();

  /** Must be created in a callback of the stream, to learn which event loop carries it. */
  public BatchSender(Executor fallback, Consumer<List<T>> send) {
    Executor current = ThreadExecutorMap.currentExecutor();
    this.loop = current != null ? current : MoreExecutors.newSequentialExecutor(fallback);
    this.send = send;
  }

  public void add(T message) {
    synchronized (this) {
      queued.add(message);
      if (queued.size() > 1) {
        return;
      }
    }
    try {
      loop.execute(this::flush);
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
