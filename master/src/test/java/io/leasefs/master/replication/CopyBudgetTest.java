package io.leasefs.master.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.DiskId;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileId;
import io.leasefs.common.model.Member;
import io.leasefs.common.model.ReplicaId;
import io.leasefs.common.model.ServerId;
import io.leasefs.master.state.chunk.ChunkEntry;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CopyBudgetTest {
  private static final ServerId SOURCE = new ServerId("source");

  @Test
  void clusterLimitGrowsWithTheServers() {
    assertThat(fill(new CopyBudget(() -> 10, _ -> Optional.empty()), 10)).isEqualTo(40);
    assertThat(fill(new CopyBudget(() -> 90, _ -> Optional.empty()), 90)).isEqualTo(256);
    assertThat(fill(new CopyBudget(() -> 900, _ -> Optional.empty()), 900)).isEqualTo(2_400);
  }

  @Test
  void onlySourceIsNotOverrunByALargeCluster() {
    CopyBudget budget = new CopyBudget(() -> 900, _ -> Optional.of(SOURCE));
    assertThat(fill(budget, 900)).isEqualTo(256);
    assertThat(budget.maySend(new ServerId("other"))).isTrue();

    budget.release(new ChunkHandle(1));
    assertThat(budget.maySend(SOURCE)).isTrue();
  }

  /** Starts as many large copies as the budget allows, and returns their number. */
  private static int fill(CopyBudget budget, int servers) {
    int copies = 0;
    for (int i = 0; i < servers; i++) {
      ServerId target = new ServerId("cs" + i);
      while (budget.mayReceive(target) && budget.maySend(SOURCE)) {
        budget.charge(largeChunk(++copies), Optional.of(target));
      }
    }
    return copies;
  }

  private static ChunkEntry largeChunk(long handle) {
    return ChunkEntry.sealed(
        new ChunkSpec(new ChunkHandle(handle), new FileId(1), 64 << 20, Durability.REPLICATED),
        0,
        List.of(new Member(SOURCE, new DiskId("0".repeat(32)), new ReplicaId(handle))),
        new ChunkSeal(1, 64 << 20, 0));
  }
}
