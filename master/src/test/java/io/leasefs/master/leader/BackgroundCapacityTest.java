package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.ErasurePolicy;
import io.leasefs.common.model.ErasureScheme;
import io.leasefs.common.model.FilePath;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** How much encoding and rebalancing runs at once. No copy ends unless a test allows it. */
class BackgroundCapacityTest {
  private static final int PARITY = 2;

  private final World world = World.with();

  @Test
  void oneStripeIsEncodedForEveryFiveServers() {
    start(0, 60);
    write(100);
    encode();
    assertThat(stripesStarted()).isEqualTo(12);
  }

  @Test
  void fewServersWithAllColdChunksAreNotOverloaded() {
    start(0, 3);
    write(100);
    start(3, 100);
    encode();
    assertThat(stripesStarted()).isEqualTo(6);
  }

  @Test
  void largeClusterIsRebalanced() {
    start(0, 20);
    write(200);
    start(20, 40);
    world.servers.values().forEach(server -> server.makesCopies = true);
    world.get(world.operator.rebalance(new Rebalance.Request(Rebalance.Action.START, 5, 1 << 30)));
    world.pass(5 * SECOND);
    Rebalance.Report report = world.get(world.operator.rebalance(Rebalance.Request.STATUS));
    assertThat(report.state()).isEqualTo(Rebalance.State.BALANCED);
    assertThat(report.movedReplicas()).isEqualTo(300);
  }

  private void start(int from, int to) {
    world.checksInvariant = false;
    for (int i = from; i < to; i++) {
      World.FakeServer server = world.server("cs" + i);
      server.makesCopies = false;
      server.reportsSeldom = true;
      server.start();
    }
    world.pass(2 * SECOND);
  }

  private void write(int files) {
    for (int i = 0; i < files; i++) {
      world.writeSmallFiles(List.of("/cold/" + i));
    }
    world.pass(2 * SECOND);
  }

  private void encode() {
    ErasurePolicy policy = new ErasurePolicy(new ErasureScheme(3, PARITY), 0, 1);
    world.get(world.operator.setErasurePolicy(FilePath.parse("/cold"), Optional.of(policy)));
    world.pass(4 * SECOND);
  }

  private long stripesStarted() {
    return world.servers.values().stream()
            .flatMap(server -> server.commands.stream())
            .filter(Heartbeat.CopyCommand.class::isInstance)
            .map(Heartbeat.Command::chunk)
            .distinct()
            .count()
        / PARITY;
  }
}
