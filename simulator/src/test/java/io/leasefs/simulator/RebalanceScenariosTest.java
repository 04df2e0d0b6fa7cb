package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.edge.ClientEdges;
import io.leasefs.client.edge.Futures;
import io.leasefs.client.meta.MasterRouter;
import io.leasefs.client.retry.RetryPolicy;
import io.leasefs.common.api.MasterApi;
import io.leasefs.common.api.Rebalance;
import io.leasefs.common.model.ClientId;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.world.ChunkNode;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Twenty files lie on three simulated servers, and a fourth server is empty. */
class RebalanceScenariosTest {
  private static final int FILES = 20;
  private static final int FILE_BYTES = 16 << 10;
  private static final Rebalance.Request START =
      new Rebalance.Request(Rebalance.Action.START, 5, 2 * FILE_BYTES);

  private final Script script = new Script(1, 4);
  private final ChunkNode empty = script.world.chunkServers().nodes().getLast();
  private MasterRouter router;

  @BeforeEach
  void fill() {
    script.world.masters().drain(empty, false);
    script.pass(SECOND);
    for (int i = 0; i < FILES; i++) {
      Script.Writer writer = script.writer(1, new FilePath("/f" + i), 0);
      script.until(SECOND, "written", writer.append(FILE_BYTES)::isAcknowledged);
      writer.close();
      writer.kill();
    }
    script.world.masters().drain(empty, true);
    script.pass(2 * SECOND);
    SimulatedProcess process = script.clientHost(2).begin();
    router =
        new MasterRouter(
            script.world.masters().addresses(),
            new ClientId(1, 1),
            new ClientEdges(process, process, process, script.world.clientNetwork(process)),
            RetryPolicy.DEFAULT,
            10 * SECOND);
  }

  @AfterEach
  void stop() {
    script.close();
  }

  @Test
  void movesKeepToTheRateAndMatchTheDryRun() {
    send(new Rebalance.Request(Rebalance.Action.DRY_RUN, 5, FILE_BYTES));
    script.pass(SECOND);
    assertThat(send(Rebalance.Request.STATUS).movedReplicas()).isEqualTo(15);
    assertThat(replicas()).containsExactly(20, 20, 20, 0);
    send(START);
    script.pass(3 * SECOND);
    assertThat(replicas().getLast()).isBetween(6, 7);
    script.pass(7 * SECOND);
    assertThat(send(Rebalance.Request.STATUS))
        .returns(Rebalance.State.BALANCED, Rebalance.Report::state)
        .returns(15L, Rebalance.Report::movedReplicas);
    assertThat(replicas()).containsOnly(15);
  }

  @Test
  void interruptedMovesLoseNoReplica() {
    send(START);
    script.until(SECOND, "a copy", () -> replicas().getLast() == 1);
    script.world.kill(empty.host());
    script.pass(5 * SECOND);
    assertThat(replicas()).containsExactly(20, 20, 20, 0);
    script.restart(empty);
    script.pass(2 * SECOND);
    send(START);
    script.until(5 * SECOND, "copies", () -> replicas().getLast() == 3);
    script.world.kill(script.world.masters().first());
    script.restartMaster();
    assertThat(send(Rebalance.Request.STATUS).state()).isEqualTo(Rebalance.State.IDLE);
    send(START);
    script.pass(15 * SECOND);
    assertThat(replicas()).containsOnly(15);
    assertThat(script.chunks())
        .allSatisfy(chunk -> assertThat(chunk.active().members()).hasSize(3));
  }

  @Test
  void excessReplicasLeaveTheFullestServers() {
    var one = new MasterApi.Attributes(Optional.of(1), Optional.empty(), Optional.empty());
    for (int i = 0; i < FILES; i++) {
      FilePath path = new FilePath("/f" + i);
      Futures.ignore(router.change("setrep", (master, id) -> master.setAttributes(id, path, one)));
    }
    script.pass(3 * SECOND);
    assertThat(replicas().subList(0, 3)).allSatisfy(count -> assertThat(count).isBetween(6, 8));
  }

  private List<Integer> replicas() {
    return script
        .world
        .state()
        .read(view ->
            script.world.chunkServers().nodes().stream()
                .map(node -> view.chunkCountAt(node.id()))
                .toList());
  }

  private Rebalance.Report send(Rebalance.Request request) {
    CompletableFuture<Rebalance.Report> reply =
        router.askAdmin("rebalance", 0, admin -> admin.rebalance(request));
    script.until(5 * SECOND, "a report", reply::isDone);
    return reply.join();
  }
}
