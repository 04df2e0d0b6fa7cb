package io.leasefs.master.state.changes;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.ChunkSeal;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FeatureLevel;
import io.leasefs.common.model.FileId;
import io.leasefs.master.state.chunk.ChunkEntry;
import io.leasefs.master.state.chunk.ChunkTable;
import io.leasefs.master.state.level.LoggedLevel;
import java.util.List;
import org.junit.jupiter.api.Test;

class FormerSealsTest {
  private static final ChunkHandle CHUNK = new ChunkHandle(7);

  @Test
  void onlyOtherContentCountsAsWritten() {
    ChunkSeal former = new ChunkSeal(1, 100, -5);
    assertThat(isWritten(former, new ChunkSeal(3, 100, -5))).isFalse();
    assertThat(isWritten(former, new ChunkSeal(4, 100, 6))).isTrue();
    assertThat(isWritten(former, new ChunkSeal(4, 101, -5))).isTrue();
  }

  private static boolean isWritten(ChunkSeal former, ChunkSeal next) {
    LoggedLevel level = new LoggedLevel();
    level.set(FeatureLevel.NEWEST);
    FormerSeals seals = new FormerSeals(new ChunkTable(), level);
    var spec = new ChunkSpec(CHUNK, new FileId(1), ChunkSpec.MIN_CAPACITY, Durability.REPLICATED);
    seals.add(ChunkEntry.sealed(spec, 0, List.of(), former));
    return seals.differs(CHUNK, next);
  }
}
