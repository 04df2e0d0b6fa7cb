package io.leasefs.master.leader;

import static io.leasefs.master.leader.World.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.log.Operation;
import io.leasefs.master.term.ControlSettings;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A server fails while it has more open chunks than the others can change at once. */
class ManyFailoversTest {
  private static final int LIMIT = ControlSettings.MOVES_PER_SERVER;

  private final World world = World.with("cs1", "cs2", "cs3");
  private final List<ChunkHandle> chunks = new ArrayList<>();

  @BeforeEach
  void openChunks() {
    for (int i = 0; chunks.size() < 3 * LIMIT; i++) {
      ChunkHandle chunk = world.create("/f" + i, 3).last().orElseThrow().handle();
      if (!primary(chunk).equals("cs3")) {
        chunks.add(chunk);
      }
    }
    world.pass(SECOND);
  }

  @Test
  void changesThatAreNotLoggedYetCountTowardsTheLimit() {
    world.log.loseQuorum();
    failServer();
    assertThat(begun()).isEqualTo(LIMIT);

    world.pass(3 * SECOND);
    assertThat(begun()).as("a slow log is no reason to begin more").isEqualTo(LIMIT);
  }

  @Test
  @Tag("slow")
  void finishedChangesMakeRoomForTheRest() {
    world.log.loseQuorum();
    failServer();
    world.log.regainQuorum();
    world.pass(SECOND);

    assertThat(chunks)
        .allSatisfy(chunk -> assertThat(world.chunk(chunk).active().members()).hasSize(2));
    assertThat(begun()).isEqualTo(chunks.size());
  }

  @Test
  void unansweredChangesHoldBackTheOthersForALimitedTime() {
    world.servers.values().forEach(server -> server.answersSeals = false);
    failServer();

    world.pass(SECOND);
    assertThat(begun()).isEqualTo(LIMIT);
    world.pass(2 * SECOND);
    assertThat(begun()).isEqualTo(2 * LIMIT);
  }

  @Test
  void changesThatAdvanceSlowlyKeepTheirSlots() {
    world.server("cs1").answersSeals = false;
    world.server("cs2").answersSeals = false;
    world.servers.values().forEach(server -> server.answersRecover = false);
    failServer();

    world.pass(SECOND);
    world.server("cs1").answersSeals = true;
    world.pass(3 * SECOND / 2);
    world.server("cs2").answersSeals = true;
    world.pass(3 * SECOND / 2);

    assertThat(begun()).isEqualTo(LIMIT);
  }

  @Test
  void writersAreToldThatTheirChunksOnlyWaitTheirTurn() {
    world.servers.values().forEach(server -> server.answersSeals = false);
    failServer();

    assertThat(world.chunk(chunks.getFirst()).pending()).isPresent();
    assertThat(isRecovering(chunks.getFirst())).isTrue();
    assertThat(world.chunk(chunks.getLast()).pending()).isEmpty();
    assertThat(isRecovering(chunks.getLast())).isTrue();
  }

  @Test
  void writersAreNotToldSoIfTheChangeLacksReplicas() {
    world.servers.values().forEach(server -> server.answersSeals = false);
    failServer();
    world.server("cs2").kill();
    world.server("cs1").answersSeals = true;
    world.pass(2 * SECOND);

    assertThat(begun()).isGreaterThan(LIMIT);
    assertThat(isRecovering(chunks.getFirst())).isFalse();
  }

  private boolean isRecovering(ChunkHandle chunk) {
    return world.get(world.client.chunkLayout(chunk, 1, World.MILLIS)).recovering();
  }

  private void failServer() {
    world.server("cs3").kill();
    chunks.forEach(chunk -> world.server(primary(chunk)).blame(chunk, 1, world.server("cs3")));
  }

  private String primary(ChunkHandle chunk) {
    return world.chunk(chunk).active().primary().orElseThrow().name();
  }

  private int begun() {
    return (int)
        world.log.appended.stream()
            .filter(Operation.BeginReconfiguration.class::isInstance)
            .count();
  }
}
