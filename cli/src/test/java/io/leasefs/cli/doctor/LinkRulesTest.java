package io.leasefs.cli.doctor;

import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_DIRECT_BLOCKED;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_OPEN;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_REFUSED;
import static io.leasefs.proto.v1.LinkStateProto.LINK_STATE_UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.leasefs.cli.doctor.Finding.Check;
import io.leasefs.cli.doctor.Finding.Level;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.Links;
import io.leasefs.proto.v1.LinkResultProto;
import io.leasefs.proto.v1.LinkStateProto;
import io.leasefs.proto.v1.LinkTargetProto;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LinkRulesTest {
  private static final LinkTargetProto CS1 =
      Links.chunkserver(new ServerId("cs1"), new ServerAddress("host1", 9810));

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 1000})
  void peersAreFewAndMutual(int count) {
    List<Integer> servers = IntStream.range(0, count).boxed().toList();
    for (int server : servers) {
      assertThat(LinkRules.peers(servers, server))
          .doesNotContain(server)
          .hasSizeBetween(count <= 9 ? count - 1 : 7, 8)
          .allMatch(peer -> LinkRules.peers(servers, peer).contains(server));
    }
  }

  @Test
  void sourcesOfOneFailureShareAFinding() {
    Map<String, List<LinkResultProto>> links =
        Map.of(
            "cs2",
            link(LINK_STATE_DIRECT_BLOCKED),
            "cs3",
            link(LINK_STATE_OPEN),
            "cs4",
            link(LINK_STATE_DIRECT_BLOCKED),
            "cs5",
            link(LINK_STATE_REFUSED));
    assertThat(LinkRules.judge(links, Set.of()))
        .extracting(Finding::check, Finding::message)
        .containsExactlyInAnyOrder(
            tuple(Check.PORTS, "direct port, from cs2, cs4: why"),
            tuple(Check.CERTIFICATES, "from cs5: why"));
  }

  @Test
  void serverInMaintenanceMayBeDown() {
    Map<String, List<LinkResultProto>> links = Map.of(Finding.CLIENT, link(LINK_STATE_UNREACHABLE));
    assertThat(LinkRules.judge(links, Set.of()).getFirst().level()).isEqualTo(Level.ERROR);
    assertThat(LinkRules.judge(links, Set.of("cs1")).getFirst().level()).isEqualTo(Level.WARNING);
  }

  private static List<LinkResultProto> link(LinkStateProto state) {
    return List.of(Links.result(CS1, state, "why"));
  }
}
