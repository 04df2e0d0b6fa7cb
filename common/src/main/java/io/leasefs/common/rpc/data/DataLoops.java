package io.leasefs.common.rpc.data;

import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/** The {@link DataLoop}s of a process. Each starts with its first connection. Thread-safe. */
public final class DataLoops implements AutoCloseable {
  private final String name;
  private final int count;

  // Guarded by this.
  private final List<DataLoop> loops = new ArrayList<>();
  private int next;
  private boolean closed;

  public DataLoops(String name, int count) {
    this.name = name;
    this.count = count;
  }

  /** Returns the loops in turn. */
  public synchronized DataLoop next() throws ClosedChannelException {
    if (closed) {
      throw new ClosedChannelException();
    }
    if (next == loops.size()) {
      loops.add(new DataLoop(name + "-" + next));
    }
    DataLoop loop = loops.get(next);
    next = (next + 1) % count;
    return loop;
  }

  /** Returns the loops that have started, for tasks that never block. */
  public synchronized List<Executor> threads() {
    return loops.stream().<Executor>map(loop -> loop::execute).toList();
  }

  /** Closes all connections and ends the threads; does not wait. */
  @Override
  public synchronized void close() {
    closed = true;
    loops.forEach(DataLoop::close);
  }
}
