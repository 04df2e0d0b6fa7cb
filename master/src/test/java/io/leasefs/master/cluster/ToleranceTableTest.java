package io.leasefs.master.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.api.Tolerance;
import io.leasefs.common.model.ChunkHandle;
import org.junit.jupiter.api.Test;

class ToleranceTableTest {
  private static final Tolerance LIMIT = new Tolerance(99, 99);
  private final ToleranceTable table = new ToleranceTable();

  @Test
  void eachFigureIsTheLowestOfAnyChunk() {
    table.put(new ChunkHandle(1), new Tolerance(20, 0));
    table.put(new ChunkHandle(2), new Tolerance(1, 1));
    assertThat(table.lowest(LIMIT)).isEqualTo(new Tolerance(1, 0));
    table.put(new ChunkHandle(1), new Tolerance(20, 3));
    table.remove(new ChunkHandle(2));
    assertThat(table.lowest(LIMIT)).isEqualTo(new Tolerance(15, 3));
  }

  @Test
  void chunkTakesUnderFiveBytes() {
    for (long i = 1; i <= 10_000; i++) {
      table.put(new ChunkHandle(100 * i), new Tolerance(2, 1));
    }
    assertThat(table.heapBytes()).isLessThan(50_000);
  }
}
