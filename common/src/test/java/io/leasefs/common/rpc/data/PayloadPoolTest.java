package io.leasefs.common.rpc.data;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PayloadPoolTest {
  private static final int MIB = 1 << 20;

  private final PayloadPool pool = new PayloadPool(4 * MIB);

  private List<ByteBuffer> take(int count) {
    return Stream.generate(() -> pool.take(MIB)).limit(count).toList();
  }

  @Test
  void lendsUpToItsLimitAndKeepsEveryReturnedBuffer() {
    List<ByteBuffer> taken = take(5);
    assertThat(taken).map(ByteBuffer::isDirect).containsExactly(true, true, true, true, false);
    assertThat(pool.lent()).isEqualTo(4);

    taken.forEach(pool::giveBack);
    taken.forEach(pool::giveBack);

    assertThat(pool.lent()).isZero();
    assertThat(pool.idleBytes()).isEqualTo(4 * MIB);
    assertThat(take(4)).allMatch(ByteBuffer::isDirect);
  }

  @Test
  void aViewDoesNotReturnItsBuffer() {
    ByteBuffer buffer = pool.take(MIB);

    pool.giveBack(buffer.duplicate());

    assertThat(pool.idleBytes()).isZero();
  }

  @Test
  void recoversFromBuffersThatWereNeverReturned() {
    assertThat(take(4)).allMatch(ByteBuffer::isDirect);

    // The JVM enqueues cleared references on a thread of its own.
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    boolean direct = false;
    while (!direct && System.nanoTime() < deadline) {
      System.gc();
      direct = pool.take(MIB).isDirect();
    }

    assertThat(direct).isTrue();
  }
}
