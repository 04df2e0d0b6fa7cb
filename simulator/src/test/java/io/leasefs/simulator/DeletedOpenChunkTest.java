package io.leasefs.simulator;

import static io.leasefs.simulator.Script.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.simulator.workload.PlainClient;
import org.junit.jupiter.api.Test;

class DeletedOpenChunkTest {
  /** The primary cannot commit a seal alone, and nothing repairs the chunk of a deleted file. */
  @Test
  void fileIsPurgedAlthoughItsOnlySecondaryIsSilent() {
    try (Script script = new Script(1, 2)) {
      Script.Appended first = script.writer(1).append(100);
      script.until(5 * SECOND, "an acknowledgement", first::isAcknowledged);
      script.pass(SECOND);
      script.secondaries(script.chunk()).getFirst().host().freeze();
      script.pass(5 * SECOND);
      assertThat(script.chunk().pending()).isEmpty();

      PlainClient other = new PlainClient(script.world, script.clientHost(2).begin());
      var _ = other.deleteTree(Script.FILE);

      script.until(30 * SECOND, "the purge", () -> script.chunks().isEmpty());
    }
  }
}
