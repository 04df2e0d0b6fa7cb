package io.leasefs.master.placement;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.leasefs.common.model.ServerId;
import io.leasefs.master.placement.BalancePlan.Node;
import io.leasefs.master.placement.Shares.Space;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SharesTest {
  @Test
  void otherFilesBeyondTheToleranceReduceAShare() {
    List<Long> shares = shares(space("a", 600, 0), space("b", 0, 250), space("c", 0, 900));

    assertThat(shares.get(0)).isCloseTo(400, within(1L));
    assertThat(shares.get(1)).isCloseTo(200, within(1L));
    assertThat(shares.get(2)).isZero();
  }

  @Test
  void serversOnOneDiskGetEqualShares() {
    assertThat(shares(space("a", 40, 660), space("b", 0, 700))).containsExactly(20L, 20L);
  }

  @Test
  void emptyClusterHasNoShares() {
    assertThat(shares(space("a", 0, 0), space("b", 0, 700))).containsExactly(0L, 0L);
  }

  private static Space space(String server, long replicas, long otherFiles) {
    return new Space(new ServerId(server), 1000, 1000 - replicas - otherFiles, replicas);
  }

  private static List<Long> shares(Space... servers) {
    Shares shares = new Shares(List.of(servers));
    List<Node> nodes =
        Stream.of(servers)
            .map(one ->
                new Node(
                    one.server(),
                    "r",
                    shares.capacityBytes(one.server(), one.capacityBytes()),
                    one.replicaBytes()))
            .toList();
    return nodes.stream().map(new BalancePlan(nodes, 5)::shareBytes).toList();
  }
}
