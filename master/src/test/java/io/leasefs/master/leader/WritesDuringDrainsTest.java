package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.AdminApi.NodeState;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.api.Problem;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Locality;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** A draining server takes new chunks if, and only if, the others are too few for a write. */
class WritesDuringDrainsTest {
  private final World world = World.with("a", "b", "c");

  @Test
  void writesContinueWhileTwoOfThreeServersDrain() {
    world.closed("/old");
    drain("a", "b");

    assertThat(members(create("/new", 3))).containsExactlyInAnyOrder("a", "b", "c");
    assertThat(members(create("/two", 2))).hasSize(2).startsWith("c");
    assertThat(members(create("/one", 1))).containsExactly("c");
    world.writeSmallFiles(List.of("/small"));
    assertThat(world.get(world.operator.status()).leaderProblems())
        .extracting(Problem::kind)
        .doesNotContain(Problem.Kind.TOO_FEW_SERVERS);
  }

  @Test
  void drainsEndOnceTheReplacementsRun() {
    world.closed("/old");
    drain("a", "b", "c");
    world.closed("/new");

    Stream.of("d", "e", "f").forEach(name -> world.server(name).start());
    world.pass(30 * SECOND);
    assertThat(world.get(world.operator.nodes()).subList(0, 3))
        .extracting(NodeStatus::state)
        .containsOnly(NodeState.DRAINED);
  }

  @Test
  void drainingServerStandsInForOneThatIsFullOrDead() {
    world.closed("/old");
    drain("a");
    assertThat(members(create("/enough", 3))).containsExactlyInAnyOrder("b", "c");

    world.server("b").freeBytes = 1 << 10;
    world.pass(2 * SECOND);
    assertThat(members(create("/full", 3))).containsExactly("c", "a");

    world.server("b").kill();
    world.pass(15 * SECOND);
    assertThat(members(create("/dead", 3))).containsExactly("c", "a");
  }

  @Test
  void openChunkGetsItsSecondReplicaOnADrainingServer() {
    world.closed("/old");
    drain("a");
    ChunkHandle open = create("/open", 3);
    world.pass(SECOND);

    world.server("b").kill();
    world.pass(40 * SECOND);
    assertThat(members(open)).containsExactlyInAnyOrder("a", "c");
  }

  @Test
  void drainedServerStaysEmpty() {
    drain("a", "b");
    assertThat(
            world.refusal(
                world.client.reserveChunks(world.request(), 1, 3, List.of(), Locality.UNKNOWN)))
        .isEqualTo(ErrorCode.TOO_FEW_SERVERS);
  }

  @Test
  void drainingServersThatWritesNeedCannotStop() {
    world.closed("/old");
    drain("a", "b");
    assertThat(world.get(world.operator.checkStop(ids("a")))).isEmpty();
    assertThat(world.get(world.operator.checkStop(ids("a", "b"))).orElseThrow())
        .contains("new files could not be written");
  }

  private void drain(String... names) {
    ids(names).forEach(id -> world.get(world.operator.drain(id, false)));
    world.pass(2 * SECOND);
  }

  private static List<ServerId> ids(String... names) {
    return Stream.of(names).map(ServerId::new).toList();
  }

  private ChunkHandle create(String path, int replication) {
    return world.create(path, replication).last().orElseThrow().handle();
  }

  private List<String> members(ChunkHandle chunk) {
    return world.chunk(chunk).active().members().stream().map(one -> one.server().name()).toList();
  }
}
