package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Rebalance;
import io.leasefs.master.replicated.Checkpoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A run has to move 15 replicas, and moves one every 16 seconds. */
class RebalanceLogTest {
  private static final Rebalance.Settings SLOW = new Rebalance.Settings(3, 1024);

  private World world;

  @Test
  void newLeaderFinishesTheRunAtItsRate() throws IOException {
    runFor40Seconds();
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    Checkpoint.write(world.state, bytes);
    assertThat(Checkpoint.read(new ByteArrayInputStream(bytes.toByteArray())).rebalance())
        .contains(SLOW);

    assertThat(afterElection().running()).contains(SLOW);
    world.pass(240 * SECOND);
    assertThat(world.server("empty").copies).hasSizeBetween(14, 15);
    assertThat(afterElection().state()).isEqualTo(Rebalance.State.IDLE);
  }

  @Test
  void stoppedRunStaysStopped() {
    runFor40Seconds();
    world.get(world.operator.rebalance(Rebalance.Request.STOP));
    assertThat(afterElection().state()).isEqualTo(Rebalance.State.IDLE);
  }

  private void runFor40Seconds() {
    world = World.with("cs1", "cs2", "cs3");
    world.writeSmallFiles(IntStream.range(0, 20).mapToObj(i -> "/f" + i).toList());
    world.server("empty").start();
    world.pass(2 * SECOND);
    world.get(
        world.operator.rebalance(
            new Rebalance.Request(
                Rebalance.Action.START, SLOW.thresholdPercent(), SLOW.bytesPerSecond())));
    world.pass(40 * SECOND);
  }

  private Rebalance.Report afterElection() {
    world.log.lead();
    world.pass(5 * SECOND);
    return world.get(world.operator.rebalance(Rebalance.Request.STATUS));
  }
}
