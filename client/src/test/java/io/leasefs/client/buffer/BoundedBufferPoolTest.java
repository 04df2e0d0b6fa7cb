package io.leasefs.client.buffer;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.buffer.BoundedBufferPool.Loan;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class BoundedBufferPoolTest {
  private final BoundedBufferPool pool = new BoundedBufferPool(1024, 1024, true);

  private Loan take() {
    return requireNonNull(pool.tryTake());
  }

  @Test
  void allocatesOnDemandAndReusesReleasedBuffers() {
    assertThat(pool.idleBytes()).isZero();
    Loan first = take();
    assertThat(pool.tryTake()).isNull();
    first.release();
    Loan second = take();
    assertThat(second.buffer()).isSameAs(first.buffer());
    first.release();
    first.discard();
    assertThat(pool.tryTake()).isNull();
    second.release();
    assertThat(pool.idleBytes()).isEqualTo(1024);
  }

  @Test
  void replacesADiscardedBuffer() {
    Loan first = take();
    first.discard();
    first.release();
    assertThat(take().buffer()).isNotSameAs(first.buffer());
  }

  @Test
  void replacesTheBufferOfACollectedLoan() throws Exception {
    ByteBuffer stillInUse = take().buffer();
    while (pool.lent() > 0) {
      System.gc();
      Thread.sleep(10);
    }
    assertThat(take().buffer()).isNotSameAs(stillInUse);
  }
}
