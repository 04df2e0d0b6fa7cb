package io.leasefs.server.disk;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.MethodHandle;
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

  private static final MethodHandle ALIGNED_ALLOC =
      SystemCalls.function(
          "aligned_alloc",
          FunctionDescriptor.of(ValueLayout.ADDRESS, ValueLayout.JAVA_LONG, ValueLayout.JAVA_LONG));
  private static final MethodHandle MADVISE =
      SystemCalls.function(
          "madvise",
          FunctionDescriptor.of(
              ValueLayout.JAVA_INT,
              ValueLayout.ADDRESS,
              ValueLayout.JAVA_LONG,
              ValueLayout.JAVA_INT));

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

  @SuppressWarnings("restricted") // The JVM is started with enable-native-access.
  private static ByteBuffer allocatePage() {
    MemorySegment memory;
    try {
      memory = (MemorySegment) ALIGNED_ALLOC.invokeExact(PAGE_BYTES, PAGE_BYTES);
      int _ = (int) MADVISE.invokeExact(memory, PAGE_BYTES, MADV_HUGEPAGE);
    } catch (Throwable e) {
      throw new LinkageError("cannot call aligned_alloc or madvise", e);
    }
    if (memory.address() == 0) {
      throw new OutOfMemoryError("cannot allocate " + PAGE_BYTES + " bytes of native memory");
    }
    return memory.reinterpret(PAGE_BYTES).asByteBuffer();
  }
}
