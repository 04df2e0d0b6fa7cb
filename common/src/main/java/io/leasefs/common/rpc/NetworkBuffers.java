package io.leasefs.common.rpc;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.util.internal.PlatformDependent;
import org.jspecify.annotations.Nullable;

/**
 * Allocates the buffers of connections. Netty frees a pool chunk as soon as it is empty, so with
 * gRPC's 2 MiB chunks a stream of 1 MiB messages keeps mapping and zeroing fresh memory. Large
 * buffers therefore come from a second pool with 16 MiB chunks, which is created on first use and
 * keeps its first chunk.
 */
final class NetworkBuffers extends PooledByteBufAllocator {
  private static final int PAGE_BYTES = 8 << 10;
  private static final int SMALL_CHUNK_ORDER = 8;
  private static final int LARGE_CHUNK_ORDER = 11;
  private static final int LARGE_BUFFER_BYTES = 256 << 10;
  private static final boolean HAS_ROOM =
      PlatformDependent.maxDirectMemory() >= 8L * (PAGE_BYTES << LARGE_CHUNK_ORDER);

  static final ByteBufAllocator SHARED = new NetworkBuffers();

  /** Never released, so that the large pool's first chunk is never empty. */
  private @Nullable ByteBuf pin;

  private NetworkBuffers() {
    super(
        true,
        defaultNumHeapArena(),
        defaultNumDirectArena(),
        PAGE_BYTES,
        SMALL_CHUNK_ORDER,
        defaultSmallCacheSize(),
        defaultNormalCacheSize(),
        defaultUseCacheForAllThreads());
  }

  @Override
  protected ByteBuf newDirectBuffer(int capacity, int maxCapacity) {
    return HAS_ROOM && capacity >= LARGE_BUFFER_BYTES
        ? largePool().directBuffer(capacity, maxCapacity)
        : super.newDirectBuffer(capacity, maxCapacity);
  }

  private synchronized ByteBufAllocator largePool() {
    if (pin == null) {
      pin =
          new PooledByteBufAllocator(true, 0, 1, PAGE_BYTES, LARGE_CHUNK_ORDER, 0, 0, false)
              .directBuffer(PAGE_BYTES);
    }
    return pin.alloc();
  }
}
