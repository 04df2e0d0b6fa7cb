package io.leasefs.server.rpc.direct;

import io.leasefs.common.concurrent.BufferPool;
import io.leasefs.common.rpc.tls.TlsChannel;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * The direct memory of a secure direct-read port. Each connection has a small buffer, and borrows a
 * large one while it sends a reply, if one is free. Thread-safe.
 */
public final class SecureReadBuffers {
  public static final int SMALL_BYTES = 4 * TlsChannel.RECORD_BYTES;

  /** The part of a large buffer that takes bytes from the file. It stays in the CPU's cache. */
  static final int FILE_BYTES = 128 << 10;

  /** Each write to the socket wakes the client, so the rest holds 512 KiB of encrypted records. */
  static final int LARGE_BYTES = FILE_BYTES + 32 * TlsChannel.RECORD_BYTES;

  private final int maxConnections;
  private final BufferPool small;
  private final BufferPool large;
  private final Semaphore freeLarge;

  /** Half of the budget is for each size. */
  SecureReadBuffers(long budgetBytes) {
    maxConnections = (int) (budgetBytes / 2 / SMALL_BYTES);
    int maxLarge = (int) (budgetBytes / 2 / LARGE_BYTES);
    small = BufferPool.direct(SMALL_BYTES, maxConnections);
    large = BufferPool.direct(LARGE_BYTES, maxLarge);
    freeLarge = new Semaphore(maxLarge);
  }

  /** How many small buffers the caller may hold at a time. */
  int maxConnections() {
    return maxConnections;
  }

  ByteBuffer takeSmall() {
    return small.take();
  }

  void giveSmall(ByteBuffer buffer) {
    small.give(buffer);
  }

  /** Returns null if all are in use. */
  @Nullable ByteBuffer takeLarge() {
    return freeLarge.tryAcquire() ? large.take() : null;
  }

  void giveLarge(ByteBuffer buffer) {
    large.give(buffer);
    freeLarge.release();
  }
}
