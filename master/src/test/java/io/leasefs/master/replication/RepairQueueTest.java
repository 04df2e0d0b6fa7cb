package io.leasefs.master.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import java.util.List;
import org.junit.jupiter.api.Test;

class RepairQueueTest {
  @Test
  void fewestReplicasComeFirstAndKeepTheirPriorityWhenMoved() {
    RepairQueue queue = new RepairQueue();
    queue.add(new ChunkHandle(1), 2);
    queue.add(new ChunkHandle(5), 2);
    queue.add(new ChunkHandle(5), 1);
    RepairQueue parked = new RepairQueue();
    parked.add(new ChunkHandle(9), RepairQueue.WRITES_BLOCKED);
    parked.moveTo(queue, 10);

    assertThat(List.of(queue.removeFirst(), queue.removeFirst(), queue.removeFirst()))
        .extracting(ChunkHandle::value)
        .containsExactly(9L, 5L, 1L);
    assertThat(queue.isEmpty()).isTrue();
  }
}
