package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaState;
import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.ServerId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ToleranceTest {
  private World world = World.with("cs1", "cs2", "cs3");

  @Test
  void weakestChunkDecidesUntilItIsDeleted() {
    world.closed("/strong");
    assertThat(tolerance()).isEqualTo(new Tolerance(2, 2));
    ChunkHandle weak = world.create("/weak", 1).last().orElseThrow().handle();
    String holder = world.chunk(weak).active().members().getFirst().server().name();
    assertThat(tolerance()).isEqualTo(new Tolerance(0, 0));
    assertThat(obstacle(holder).orElseThrow()).contains("/weak");
    assertThat(obstacle(holder.equals("cs1") ? "cs2" : "cs1")).isEmpty();
    world.get(world.client.delete(world.request(), FilePath.parse("/weak"), false, true));
    world.pass(30 * SECOND);
    assertThat(tolerance()).isEqualTo(new Tolerance(2, 2));
  }

  @Test
  void serverCountsAsLostOnceWhetherSilentOrDead() {
    world.closed("/f");
    world.server("cs1").freeze();
    for (int i = 0; i < 5; i++) {
      world.pass(4 * SECOND);
      assertThat(tolerance()).isEqualTo(new Tolerance(1, 1));
      assertThat(obstacle("cs1")).isEmpty();
      assertThat(obstacle("cs1", "cs2").orElseThrow()).contains("new files", "only cs3");
      assertThat(obstacle("cs2", "cs3").orElseThrow()).contains("no intact replica");
    }
  }

  @Test
  void openChunkNeedsASecondServer() {
    world.create("/log", 3);
    world.pass(SECOND);
    assertThat(obstacle("cs1", "cs2").orElseThrow()).contains("/log is being written");
    world.server("cs4").start();
    world.pass(2 * SECOND);
    assertThat(obstacle("cs1", "cs2")).isEmpty();
  }

  @Test
  void fullServerTakesNoWritesButAFullClusterCanBeRestarted() {
    world.closed("/f");
    world.server("cs3").freeBytes = 0;
    world.pass(2 * SECOND);
    assertThat(obstacle("cs1").orElseThrow()).contains("only cs2");
    assertThat(obstacle("cs3")).isEmpty();
    world.server("cs2").freeBytes = 0;
    world.pass(2 * SECOND);
    assertThat(obstacle("cs1")).isEmpty();
  }

  @Test
  void clusterOfTwoCanBeRestarted() {
    world = World.with("cs1", "cs2");
    world.create("/log", 3);
    world.pass(SECOND);
    assertThat(obstacle("cs1")).isEmpty();
    assertThat(obstacle("cs1", "cs2")).isPresent();
  }

  @Test
  void isUnknownUntilTheReplicasOfALostServerAreCounted() {
    world.closed("/f");
    Optional<Tolerance> atOnce =
        world.get(
            world.loop.ask(leader -> {
              leader.replicas.forget(new ServerId("cs1"));
              return leader.tolerance.current();
            }));
    assertThat(atOnce).isEmpty();
  }

  @Test
  void corruptReplicaIsNotReliedOn() {
    ChunkHandle chunk = world.closed("/f");
    world.server("cs1").copy(chunk).state = ReplicaState.DAMAGED;
    world.server("cs1").copy(chunk).mendable = true;
    world.pass(2 * SECOND);
    assertThat(tolerance()).isEqualTo(new Tolerance(1, 1));
    assertThat(obstacle("cs2", "cs3").orElseThrow()).contains("no intact replica");
  }

  @Test
  void packedFilesOnTwoRacksCanLoseOneAlsoUnderANewLeader() {
    world = World.with();
    for (String name : List.of("a1", "a2", "b1")) {
      world.server(name).rack = name.substring(0, 1);
      world.server(name).start();
    }
    world.pass(2 * SECOND);
    world.writeSmallFiles(List.of("/x", "/y"));
    world.log.lead();
    world.pass(5 * SECOND);
    assertThat(tolerance()).isEqualTo(new Tolerance(2, 1));
    assertThat(obstacle("a1", "a2").orElseThrow()).contains("new files");
    assertThat(obstacle("a1", "a2", "b1").orElseThrow()).contains("no intact replica");
  }

  @Test
  @Tag("slow")
  void openChunksAreVisitedInPages() {
    for (int i = 0; i < 510; i++) {
      world.create("/open" + i, 3);
    }
    ChunkHandle weak = world.create("/weak", 1).last().orElseThrow().handle();
    String holder = world.chunk(weak).active().members().getFirst().server().name();
    assertThat(obstacle(holder).orElseThrow()).contains("/weak");
    assertThat(obstacle(holder.equals("cs1") ? "cs2" : "cs1")).isEmpty();
    List<ChunkHandle> page =
        world.get(
            world.loop.ask(leader ->
                leader.metadata.read(view -> view.unsealedChunks(new ChunkHandle(0), 7))));
    assertThat(page).hasSize(7);
  }

  private Tolerance tolerance() {
    return world.get(world.operator.status()).tolerance().orElseThrow();
  }

  private Optional<String> obstacle(String... servers) {
    return world.get(world.operator.checkStop(Stream.of(servers).map(ServerId::new).toList()));
  }
}
