package io.leasefs.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CancellationTest {
  @Test
  void aDeadThreadFailsAServiceThatTakesTheInterruptionForASignal() {
    try (Cancellation service = new Cancellation(Duration.ZERO)) {
      service.onFault(new CompletableFuture<>());
      Runnable loop =
          () -> {
            throw new StackOverflowError("planted by the test");
          };
      Uninterruptibles.joinUninterruptibly(Thread.ofPlatform().name("loop").start(loop));
      assertThat(Thread.interrupted()).isTrue();
      service.finishUninterrupted();
      assertThatThrownBy(service::checkNoFault).hasMessageStartingWith("thread loop died: ");
    }
  }
}
