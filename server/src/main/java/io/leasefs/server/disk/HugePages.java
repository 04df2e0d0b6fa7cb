package io.leasefs.server.disk;

import io.leasefs.server.linux.NativeFunction;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/**
 * Allocates buffers from Linux's transparent huge pages. Such a buffer is physically contiguous, so
 * a direct write of several is one request to the device instead of one per 254 or so pages. If the
 * kernel has no huge page, the buffers are ordinary memory.
 *
 * <p>The memory is never freed, so it suits only a bounded pool. Thread-safe.
 */
public final class HugePages implements Supplier<ByteBuffer> {
  private static final long PAGE_BYTES = 2 << 20;
  private static final int MADV_HUGEPAGE = 14;

  private static final NativeFunction ALIGNED_ALLOC = NativeFunction.libc("aligned_alloc", 2);
  private static final NativeFunction MADVISE = NativeFunction.libc("madvise", 3);

  private final int bufferBytes;
  private ByteBuffer page = ByteBuffer.allocate(0);

  /** The size must divide 2 MiB. */
  public HugePages(int bufferBytes) {
    if (bufferBytes <= 0 || PAGE_BYTES % bufferBytes != 0) {
      throw new IllegalArgumentException(bufferBytes + " does not divide " + PAGE_BYTES);
    }
    this.bufferBytes = bufferBytes;
  }

  /** Returns a new direct buffer with undefined content. */
  @Override
  public synchronized ByteBuffer get() {
    if (!page.hasRemaining()) {
      page = allocatePage();
    }
    ByteBuffer buffer = page.slice(page.position(), bufferBytes);
    page.position(page.position() + bufferBytes);
    return buffer;
  }

  private static ByteBuffer allocatePage() {
    long address = ALIGNED_ALLOC.call(PAGE_BYTES, PAGE_BYTES);
    if (address == 0) {
      throw new OutOfMemoryError("cannot allocate " + PAGE_BYTES + " bytes of native memory");
    }
    MADVISE.call(address, PAGE_BYTES, MADV_HUGEPAGE);
    return NativeFunction.memoryAt(address).asSlice(0, PAGE_BYTES).asByteBuffer();
  }
}
