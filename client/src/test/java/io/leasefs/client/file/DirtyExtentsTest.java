package io.leasefs.client.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.common.api.Frame;
import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

/** The limits of the buffers of two files that share one permit. */
class DirtyExtentsTest {
  private final StreamBuffers buffers = StreamBuffers.forHeap(16 << 20);
  private final Semaphore permits = new Semaphore(1);
  private final DirtyExtents first = newBuffer();
  private final DirtyExtents second = newBuffer();

  @Test
  void bufferIsLimitedInExtentsAndInBytes() {
    assertThat(fill(first, 1).extents()).hasSize(DirtyExtents.MAX_EXTENTS);
    assertThat(fill(first, 8192).extents()).hasSize(Frame.MAX_PAYLOAD / 8192);
  }

  @Test
  void fileWithoutAPermitBuffersLittleUntilTheHoldersExtentsHaveEnded() {
    DirtyExtents.Batch holder = fill(first, 4096);
    DirtyExtents.Batch denied = fill(second, 4096);
    assertThat(holder.mustWait()).isFalse();
    assertThat(denied.mustWait()).isTrue();
    assertThat(denied.extents()).hasSize(StreamBuffers.MAX_UNPOOLED_BYTES / 4096);

    holder.extents().stream().skip(1).forEach(extent -> extent.finish(true));
    assertThat(fill(second, 4096).mustWait()).isTrue();
    holder.extents().get(0).drop(new IllegalStateException("lost"));
    assertThat(fill(second, 4096).mustWait()).isFalse();
  }

  @Test
  void appendsAndOverwritesAreNeverBufferedTogether() {
    assertThat(first.add(0, ByteBuffer.allocate(1))).isNotNull();
    assertThat(first.add(Descriptor.APPEND, ByteBuffer.allocate(1))).isNull();
    assertThat(second.add(Descriptor.APPEND, ByteBuffer.allocate(1))).isNotNull();
    assertThat(second.add(0, ByteBuffer.allocate(1))).isNull();
  }

  private DirtyExtents newBuffer() {
    return new DirtyExtents(
        permits,
        (offset, bytes, more) -> new Extent(offset, bytes, more, buffers, (extent, failure) -> {}),
        merged -> {});
  }

  /** Adds separate writes of this size until the buffer refuses one. */
  private static DirtyExtents.Batch fill(DirtyExtents buffer, int bytes) {
    for (long offset = 0; !buffer.mustBeSent(); offset += 2L * bytes) {
      buffer.add(offset, ByteBuffer.allocate(bytes));
    }
    return buffer.take();
  }
}
