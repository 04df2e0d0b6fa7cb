package io.leasefs.tools.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
@Tag("nightly")
class SyntheticClusterTest {
  @Test
  void restartedMasterLearnsAllReplicasWithoutLosingASessionOrOrderingARepair() throws Exception {
    Map<String, Object> figures = new HashMap<>();
    new SyntheticCluster(10, 30_000, (fields, line) -> figures.putAll(fields)).run();
    assertThat(figures).containsEntry("sessionsLost", 0L).containsEntry("commands", 0L);
    // A page is sent again only if its connection breaks.
    assertThat((Long) figures.getOrDefault("replicasReported", 0L)).isBetween(90_000L, 110_000L);
  }
}
