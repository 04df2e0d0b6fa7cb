package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** A session that is proposed in one term and logged in the next expires like any other. */
class LateSessionsTest {
  private final World world = World.with("cs1", "cs2", "cs3");

  @Test
  void sessionOfAChunkserverThatNeverRetriesEnds() {
    World.FakeServer server = world.server("cs1");
    server.kill();
    server.incarnation++;
    logInTheNextTerm(() -> world.loop.register(server.registration()));

    world.pass(world.terms.grantorValidityNanos() - SECOND);
    assertThat(world.state.server(server.id).orElseThrow().session())
        .isPresent()
        .isNotEqualTo(server.session);
    world.pass(2 * SECOND);
    assertThat(world.state.server(server.id).orElseThrow().session()).isEmpty();
  }

  @Test
  void lockSessionEnds() {
    logInTheNextTerm(
        () -> world.client.openLockSession("test", 10 * SECOND, false, Optional.empty()));

    world.pass(10 * SECOND);
    assertThat(world.state.locks().sessions()).hasSize(1);
    world.pass(2 * SECOND);
    assertThat(world.state.locks().sessions()).isEmpty();
  }

  private void logInTheNextTerm(Supplier<CompletableFuture<?>> request) {
    world.log.loseQuorum();
    CompletableFuture<?> reply = request.get();
    world.settle();
    world.log.lead();
    world.settle();
    world.log.regainQuorum();
    assertThat(world.refusal(reply)).isEqualTo(ErrorCode.OUTCOME_UNKNOWN);
  }
}
