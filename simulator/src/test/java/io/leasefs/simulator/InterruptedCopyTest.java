package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Member;
import io.leasefs.simulator.world.ChunkNode;
import org.junit.jupiter.api.Test;

/** Faults of the server that a replica is being copied to. */
class InterruptedCopyTest {
  private static final long SECOND = 1_000_000_000L;

  /** An earlier process may have stored that replica, made promises for it, and lost it. */
  @Test
  void restartedServerIsNotToldToCopyItsFormerLearner() {
    try (Script script = new Script(1, 4)) {
      Member learner = orderCopy(script);
      ChunkHandle chunk = script.chunk().handle();
      ChunkNode node = script.world.chunkServers().node(learner.server());
      script.until(SECOND, "the copy begins", () -> node.stores().getFirst().contains(chunk));
      script.world.kill(node.host());
      script.restart(node);

      script.until(20 * SECOND, "a copy", () -> script.server(node).copy(chunk).isPresent());

      assertThat(script.report(node, chunk).replica()).isNotEqualTo(learner.replica());
    }
  }

  @Test
  void copyThatEndsAfterItsDiskHasFailedIsNotReportedAsIntact() {
    try (Script script = new Script(1, 4)) {
      ChunkNode node = script.world.chunkServers().node(orderCopy(script).server());
      ChunkHandle chunk = script.chunk().handle();
      script.until(SECOND, "the copy begins", () -> node.stores().getFirst().contains(chunk));
      node.host().process().stallDisk(3 * SECOND);
      script.world.disks().timeOut(node);

      script.until(5 * SECOND, "the copy ends", () -> script.server(node).copy(chunk).isPresent());

      assertThat(script.report(node, chunk).state()).isEqualTo(ReplicaState.DAMAGED);
    }
  }

  /** Drains a member of an open chunk, and returns the learner that is to replace it. */
  private static Member orderCopy(Script script) {
    var _ = script.writer(1).appendAndWait(5 * SECOND);
    Member leaving = script.chunk().active().members().getLast();
    script.world.masters().drain(script.world.chunkServers().node(leaving.server()), false);
    script.until(10 * SECOND, "a learner", () -> !script.chunk().learners().isEmpty());
    return script.chunk().learners().getFirst().member();
  }
}
