package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class QuotaMetricTest {
  @Test
  void theMetricFollowsAQuotaAndItsIdLeadsToTheDirectory() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(0);
        LeaseFs fs = cluster.client()) {
      Shell shell = cluster.shell();
      String id = fs.mkdirs("/private").id().toString();
      shell.run("quota", "set", "--files", "4", "--retained", "0", "/private").mustBe(0);
      fs.mkdirs("/private/a/b/c");
      awaitRatios(cluster, Map.of(id + " files", 0.75));
      assertThat(shell.run("quota", "get", "--id", id).mustBe(0).out()).contains("/private");
      shell.run("quota", "get").mustFail(2, "give either a PATH");

      fs.delete("/private", true, false);
      awaitRatios(cluster, Map.of());
      fs.restore("/private");
      fs.snapshots().create("/", "copy");
      fs.mkdirs("/private/d");
      awaitRatios(cluster, Map.of(id + " files", 1.0));
      shell.run("quota", "clear", "/private").mustBe(0);
      awaitRatios(cluster, Map.of());
    }
  }

  private static void awaitRatios(InProcessCluster cluster, Map<String, Double> expected)
      throws InterruptedException {
    for (int i = 0; i < 200 && !ratios(cluster).equals(expected); i++) {
      Thread.sleep(50);
    }
    assertThat(ratios(cluster)).isEqualTo(expected);
  }

  private static Map<String, Double> ratios(InProcessCluster cluster) {
    Map<String, Double> ratios = new HashMap<>();
    for (var gauge : cluster.masterMetrics().find("leasefs.cluster.quota.used.ratio").gauges()) {
      ratios.put(
          gauge.getId().getTag("directory") + " " + gauge.getId().getTag("limit"), gauge.value());
    }
    return ratios;
  }
}
