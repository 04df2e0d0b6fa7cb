package io.leasefs.client.buffer;

import io.leasefs.client.edge.MemoryShare;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Divides a heap among clients. They use the same buffers, and get equal shares for their caches.
 * Thread-safe.
 */
public final class SharedMemory implements MemoryShare {
  /** At their full size, the caches of one client take about a quarter of this. */
  private static final long FULL_HEAP_BYTES = 480L << 20;

  private final long heapBytes;
  private final StreamBuffers buffers;
  private final AtomicInteger clients = new AtomicInteger();

  public SharedMemory(long heapBytes) {
    this.heapBytes = heapBytes;
    this.buffers = StreamBuffers.forHeap(heapBytes);
  }

  public StreamBuffers buffers() {
    return buffers;
  }

  public void addClient() {
    clients.incrementAndGet();
  }

  public void removeClient() {
    clients.decrementAndGet();
  }

  public long heapBytesPerClient() {
    return heapBytes / Math.max(1, clients.get());
  }

  @Override
  public int of(int fullLimit) {
    long bytes = Math.min(FULL_HEAP_BYTES, heapBytesPerClient());
    return (int) Math.max(1, fullLimit * bytes / FULL_HEAP_BYTES);
  }
}
