package io.leasefs.simulator;

import static io.leasefs.simulator.Script.MILLI;
import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.chunkserver.ChunkServer;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.world.ChunkNode;
import io.leasefs.simulator.world.SimulatedWorld;
import org.junit.jupiter.api.Test;

/** Heartbeats that reach the master in a later term than the grants that overtook them. */
class LateHeartbeatTest {
  /**
   * The delayed heartbeat lists no lease and so matches the log, in which a seal has ended the
   * lease. Only the previous term knew that the holder still needs a revocation (E4).
   */
  @Test
  void heartbeatSentBeforeAGrantOfAnEarlierTermDoesNotRenewThatLease() {
    try (Script script = Script.withTtl(1, 3, 60 * SECOND)) {
      SimulatedWorld world = script.world;
      script.pass(3 * SECOND);
      for (ChunkNode node : world.chunkServers().nodes()) {
        world.network().clog(node.host(), world.masters().first());
      }
      script.pass(4 * SECOND);
      Writer writer = script.writer(1);
      writer.appendAndWait(200 * MILLI);
      ChunkNode primary = script.primary(script.chunk());
      ChunkServer holder = script.server(primary);
      writer.close();
      script.pass(100 * MILLI);

      // From here on the leader has no heartbeat of the holder to answer with a revocation.
      beginNewTerm(script);
      for (ChunkNode secondary : script.secondaries(script.chunk())) {
        world.network().unclog(secondary.host(), world.masters().first(), false);
      }
      script.until(SECOND, "the seal is logged", () -> script.chunk().lease().isEmpty());
      assertThat(holder.validLeases()).hasSize(1);

      beginNewTerm(script);
      long end = holder.leaseEndNanos();
      long delivered = world.network().messages();
      world.network().unclog(primary.host(), world.masters().first(), false);
      script.until(MILLI, "one heartbeat arrives", () -> world.network().messages() > delivered);
      world.network().clog(primary.host(), world.masters().first());
      script.pass(100 * MILLI);
      world.network().healAll();
      script.until(SECOND, "a renewal", () -> holder.leaseEndNanos() > end);

      assertThat(holder.validLeases()).isEmpty();
      script.atRest();
    }
  }

  private static void beginNewTerm(Script script) {
    script.world.masters().stepDown();
    script.pass(5 * MILLI);
    script.world.masters().leadAgain();
    script.pass(20 * MILLI);
  }
}
