package io.leasefs.cli.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi;
import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.DiskDetails;
import io.leasefs.common.api.Heartbeat.DiskReport;
import io.leasefs.common.api.NodeSearch;
import io.leasefs.common.api.Problem;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Endpoints;
import io.leasefs.common.model.Release;
import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.model.SessionId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Among 1,000 servers, cs900 is dead, cs800 has a failed disk, and cs700 is slow. */
class ManyNodesTest {
  private static final List<NodeStatus> NODES =
      IntStream.range(0, 1_000).mapToObj(ManyNodesTest::node).toList();

  private static NodeStatus node(int number) {
    ServerAddress address = new ServerAddress("host" + number, 9000);
    DiskId disk = new DiskId("0123456789abcdef0123456789abcdef");
    return new NodeStatus(
        new ServerId("cs" + number),
        number == 900 ? NodeState.DEAD : NodeState.LIVE,
        new Endpoints(address, address),
        address,
        "r" + number / 40,
        new SessionId(1),
        1,
        0,
        0,
        0,
        0,
        /* freeBytes= */ 1,
        /* totalBytes= */ 10,
        List.of(disk),
        0,
        number == 700,
        Release.CURRENT,
        List.of(
            new DiskReport(disk, 0, number == 800 ? 0 : 10, false, false, DiskDetails.UNKNOWN)));
  }

  private static List<String> select(String... options) {
    NodeListCommand command = new NodeListCommand();
    new CommandLine(command).parseArgs(options);
    return NODES.stream().filter(command::isSelected).map(node -> node.server().name()).toList();
  }

  @Test
  void theSummaryCountsEachCondition() {
    assertThat(NodeListCommand.summary(NODES))
        .isEqualTo("1000 nodes in 25 racks: 999 live, 1 dead, 1 with a failed disk, 1 slow");
  }

  @Test
  void theMostUrgentProblemIsFirst() {
    assertThat(NodeSearch.problemsFirst(NODES))
        .extracting(node -> node.server().name() + " " + NodeListCommand.state(node))
        .startsWith("cs900 dead", "cs800 live (failed disk)", "cs700 live (slow)", "cs0 live")
        .hasSize(1_000);
  }

  @Test
  void filtersCombine() {
    assertThat(select()).hasSize(1_000);
    assertThat(select("--problems")).containsExactly("cs700", "cs800", "cs900");
    assertThat(select("--rack", "r2")).hasSize(40);
    assertThat(select("--filter", "HOST12:")).containsExactly("cs12");
    assertThat(select("--filter", "failed")).containsExactly("cs800");
    assertThat(select("--problems", "--filter", "live")).containsExactly("cs700", "cs800");
  }

  @Test
  void onlyLiveServersCountAsSpace() {
    assertThat(AdminApi.Space.of(NODES)).isEqualTo(new AdminApi.Space(9_990, 999));
  }

  @Test
  void aLostRackLeavesRoomForOtherProblems() {
    List<Problem> problems = new ArrayList<>();
    for (int i = 0; i < 40; i++) {
      problems.add(new Problem(Problem.Kind.SERVER_DOWN, "cs" + i, "cs" + i + " is dead", ""));
    }
    problems.add(new Problem(Problem.Kind.NO_SPACE, "", "no room", "leasefs df"));

    assertThat(ProblemLines.of(problems))
        .hasSize(7)
        .endsWith(
            "problem  cs4 is dead",
            "         and more of this kind: 'leasefs node ls --problems'",
            "problem  no room: 'leasefs df'");
  }
}
