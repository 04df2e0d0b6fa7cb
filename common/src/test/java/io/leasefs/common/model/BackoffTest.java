package io.leasefs.common.model;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
  private final Backoff backoff = new Backoff(3, 20);

  @Test
  void pausesDoubleUpToTheLimit() {
    assertThat(IntStream.range(0, 5).mapToLong(backoff::pauseNanos))
        .containsExactly(3L, 6L, 12L, 20L, 20L);
  }

  @Test
  void manyFailuresDoNotOverflow() {
    assertThat(IntStream.range(3, 200).mapToLong(backoff::pauseNanos)).containsOnly(20L);
  }
}
