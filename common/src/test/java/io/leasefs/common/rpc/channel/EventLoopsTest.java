package io.leasefs.common.rpc.channel;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.EventLoop;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
  /** gRPC reconnects from a timer on one thread, and registers the socket with another. */
  @Test
  void runningTaskCanStillUseAnotherThreadAfterClose() throws Exception {
    EventLoops loops = new EventLoops("test", 2);
    EventLoop first = loops.group().next();
    EventLoop second = loops.group().next();

    Future<String> handedOver =
        first.submit(() -> {
          loops.close();
          second.awaitTermination(500, MILLISECONDS);
          return CompletableFuture.supplyAsync(() -> "ran", second).get(60, SECONDS);
        });

    assertThat(handedOver.get(60, SECONDS)).isEqualTo("ran");
    assertThat(loops.group().awaitTermination(60, SECONDS)).isTrue();
    loops.close(); // a second time
  }
}
