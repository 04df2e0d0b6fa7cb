package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ChunkHandle;
import io.leasefs.common.model.Durability;
import io.leasefs.simulator.Script.Writer;
import io.leasefs.simulator.world.ChunkNode;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class CorruptPackRecordTest {
  /** Just past the 128-byte entry that starts a pack record. */
  private static final int STATE_OFFSET = 140;

  @Test
  void replicaThatLostItsHistoryIsDamagedAndNotDivergent() throws IOException {
    try (Script script = new Script(1, 3, Durability.REPLICATED, false)) {
      script.pass(SECOND);
      for (int host = 1; host <= 2; host++) {
        Writer writer = script.writer(host);
        writer.appendAndWait(5 * SECOND);
        writer.close();
        script.until(5 * SECOND, "the seal", () -> script.chunk().isSealed());
      }
      script.pass(3 * script.world.terms().ttlNanos());
      ChunkHandle chunk = script.chunk().handle();
      ChunkNode node = script.secondaries(script.chunk()).getFirst();
      assertThat(script.report(node, chunk).accepted()).isGreaterThan(1);

      String pack =
          node.disk().names().stream()
              .filter(name -> name.endsWith(".pack"))
              .findFirst()
              .orElseThrow();
      node.disk().flipBit(pack, STATE_OFFSET, 0);

      assertThat(script.report(node, chunk).condemned()).isTrue();
      script.world.checks().all();
      script.pass(SECOND);
    }
  }
}
