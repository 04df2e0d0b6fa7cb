package io.leasefs.tools.bench.scale;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ScenarioTest {
  /** Every task takes the same time, so that runs repeat exactly. */
  private static final class FixedMeter implements TaskMeter {
    long nextNanos = 1000;

    @Override
    public void begin() {}

    @Override
    public long elapsedNanos() {
      return 0;
    }

    @Override
    public long end() {
      long nanos = nextNanos;
      nextNanos = 1000;
      return nanos;
    }
  }

  private final FixedMeter meter = new FixedMeter();

  private Map<Object, Object> run(Scenario scenario) {
    Map<Object, Object> figures = new HashMap<>();
    scenario.run(
        new ScenarioRun(
            scenario.label(),
            10,
            100,
            Duration.ofSeconds(20),
            () -> meter,
            (json, _) -> figures.put(json.get("what"), json.get("value"))));
    return figures;
  }

  @ParameterizedTest
  @EnumSource
  void scenarioReachesItsEndAndReportsItsLongestTask(Scenario scenario) {
    meter.nextNanos = 7_000_000;

    assertThat(run(scenario)).containsEntry("longest task", 7.0);
  }

  @Test
  void nineServersRepairAboutTwoChunksPerSecondEach() {
    Map<Object, Object> figures = run(Scenario.DENSE);

    assertThat(figures).containsKey("dead server, repair to the end");
    assertThat((Double) figures.get("dead server, repair: rate")).isBetween(12.0, 19.0);
  }

  @Test
  void taskThatOutlastsALeaseFailsTheRun() {
    SimulatedCluster cluster = new SimulatedCluster(1, 10, meter);
    cluster.openChunks(cluster.newClient(), "/open", 1);
    cluster.sleep(Duration.ofSeconds(1));
    meter.nextNanos = Duration.ofSeconds(11).toNanos();

    assertThatThrownBy(() -> cluster.sleep(Duration.ofSeconds(15)))
        .hasMessageContaining("lost a chunk lease");
  }

  @Test
  void expiredSessionOfAWriterFailsTheRun() {
    SimulatedCluster cluster = new SimulatedCluster(1, 10, meter);
    cluster.await(cluster.newClient().openEmpty("/file"));

    assertThatThrownBy(() -> cluster.sleep(Duration.ofSeconds(70)))
        .hasMessageContaining("lost the session of a writer");
  }

  @Test
  void expiredSessionOfAMountFailsTheRun() {
    SimulatedCluster cluster = new SimulatedCluster(1, 10, meter);
    cluster.await(cluster.newClient().openCacheSession());

    assertThatThrownBy(() -> cluster.sleep(Duration.ofSeconds(15)))
        .hasMessageContaining("lost the session of a mount");
  }
}
