package io.leasefs.client.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.buffer.StreamBuffers;
import io.leasefs.common.api.Frame;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Extents with one frame buffer to share. */
class ExtentTest {
  private final StreamBuffers buffers = StreamBuffers.forHeap(8 << 20);

  @Test
  void unsharedBytesSurviveTheReuseOfASharedBuffer() {
    Extent first = holding(1);
    ByteBuffer bytes = first.unsharedBytes();
    first.finish(true);

    assertThat(holding(2).lacksBuffer()).isFalse();
    assertThat(bytes.get(0)).isEqualTo((byte) 1);
  }

  @Test
  @SuppressWarnings("ByteBufferBackingArray") // Only the identity of the array matters.
  void ownBufferIsNotCopied() {
    Extent shared = holding(1);
    Extent own = holding(2);
    shared.finish(true);

    assertThat(own.unsharedBytes().array()).isSameAs(own.bytes().array());
  }

  private Extent holding(int value) {
    Extent extent = new Extent(0, Frame.MAX_PAYLOAD, false, buffers, (ended, failure) -> {});
    extent.add(0, ByteBuffer.wrap(new byte[] {(byte) value}));
    return extent;
  }
}
