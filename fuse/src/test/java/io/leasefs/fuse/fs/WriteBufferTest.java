package io.leasefs.fuse.fs;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.Test;

class WriteBufferTest {
  private final Semaphore budget = new Semaphore(1);
  private final WriteBuffer buffer = new WriteBuffer(budget);

  @Test
  void joinsAdjacentAndOverlappingWritesOnly() {
    assertThat(buffer.tryAdd(10, UTF_8.encode("abc"))).isTrue();
    assertThat(buffer.tryAdd(13, UTF_8.encode("def"))).isTrue();
    assertThat(buffer.tryAdd(11, UTF_8.encode("X"))).isTrue();
    assertThat(buffer.tryAdd(9, UTF_8.encode("before"))).isFalse();
    assertThat(buffer.tryAdd(17, UTF_8.encode("after a gap"))).isFalse();
    assertThat(buffer.tryAdd(16, ByteBuffer.allocate(256 << 10))).isFalse();
    assertThat(buffer.end()).isEqualTo(16);
    assertThat(buffer.take()).contains(new WriteBuffer.Extent(10, UTF_8.encode("aXcdef")));
    assertThat(buffer.take()).isEmpty();
  }

  @Test
  void filesShareOneBudget() {
    WriteBuffer other = new WriteBuffer(budget);
    assertThat(buffer.tryAdd(0, UTF_8.encode("a"))).isTrue();
    assertThat(other.tryAdd(0, UTF_8.encode("b"))).isFalse();
    assertThat(buffer.take()).isPresent();
    assertThat(other.tryAdd(0, UTF_8.encode("b"))).isTrue();
  }
}
