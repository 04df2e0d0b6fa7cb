package io.leasefs.master.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.master.cluster.ChunkSet;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class ChunkScansTest {
  private final ChunkSet visited = new ChunkSet();
  private final ChunkScans scans = new ChunkScans(visited::add);

  @Test
  void scanThatIsRestartedAllTheTimeReachesItsEndAndBeginsAgain() {
    ChunkScans.Scan scan = scans.of(range(1, 5_000)::after);
    scan.start();
    scans.advance();
    visited.removeFirst();
    for (int i = 0; i < 2; i++) {
      scan.start();
      scans.advance();
    }

    assertThat(visited.size()).isEqualTo(5_000);
  }

  @Test
  void longScanDoesNotDelayAShortOne() {
    scans.of(range(1, 50_000)::after).start();
    scans.of(range(60_000, 60_000)::after).start();
    scans.advance();
    scans.advance();

    assertThat(visited.contains(new ChunkHandle(60_000))).isTrue();
    assertThat(visited.size()).isEqualTo(4_000);
  }

  private static ChunkSet range(long first, long last) {
    ChunkSet set = new ChunkSet();
    LongStream.rangeClosed(first, last).mapToObj(ChunkHandle::new).forEach(set::add);
    return set;
  }
}
