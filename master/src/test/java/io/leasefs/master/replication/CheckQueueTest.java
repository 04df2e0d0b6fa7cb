package io.leasefs.master.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Heartbeat.ReplicaReport;
import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.cluster.ReplicaMap;
import io.leasefs.master.cluster.ReplicaMapTest;
import io.leasefs.master.replicated.ReplicatedState;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A server with 40,000 replicas has died. The last chunk has one replica left, the others two. */
class CheckQueueTest {
  private static final int CHUNKS = 40_000;

  private final ReplicaMap replicas = new ReplicaMap(Runnable::run);
  private final CheckQueue queue =
      new CheckQueue(/* term= */ null, new ReplicatedState()::read, replicas);

  @BeforeEach
  void loseServer() {
    List<ReplicaReport> all =
        LongStream.rangeClosed(1, CHUNKS).mapToObj(ReplicaMapTest::sealed).toList();
    replicas.put(new ServerId("a"), all);
    replicas.put(new ServerId("b"), all);
    replicas.put(new ServerId("c"), all.subList(0, CHUNKS - 1));
    replicas.listen((_, chunk) -> queue.replicaChanged(chunk));
    replicas.forget(new ServerId("a"));
  }

  private void endFirstSearch() {
    queue.refill();
    queue.refill();
  }

  private List<ChunkHandle> poll(int count) {
    return Stream.generate(queue::poll).limit(count).toList();
  }

  @Test
  void chunkWithOneReplicaLeftDoesNotWaitForTheOthers() {
    endFirstSearch();
    assertThat(poll(2)).containsExactlyInAnyOrder(new ChunkHandle(1), new ChunkHandle(CHUNKS));
  }

  @Test
  void firstSearchWaitsWhileManyChunksAreHeld() {
    ServerId late = new ServerId("late");
    LongStream.rangeClosed(1, CHUNKS).forEach(i -> queue.hold(new ChunkHandle(CHUNKS + i), late));
    endFirstSearch();

    assertThat(poll(2))
        .as("only the endangered one")
        .containsExactly(new ChunkHandle(CHUNKS), null);
    assertThat(queue.hasWork()).isFalse();
    assertThat(queue.isEmpty()).isFalse();

    queue.serverChanged(late);
    int checks = 0;
    while (queue.hasWork()) {
      queue.refill();
      checks += queue.poll() == null ? 0 : 1;
    }
    assertThat(checks).isEqualTo(2 * CHUNKS - 1);
    assertThat(queue.isEmpty()).isTrue();
  }

  @Test
  void isFarBehindOnlyUntilTheBacklogHasShrunk() {
    endFirstSearch();
    assertThat(queue.isFarBehind()).isTrue();

    assertThat(poll(CHUNKS / 2)).doesNotContainNull();

    assertThat(queue.isFarBehind()).isFalse();
  }
}
