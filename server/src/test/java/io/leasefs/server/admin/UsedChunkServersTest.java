package io.leasefs.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

class UsedChunkServersTest {
  @Test
  void onlyAServerThatSaysSoCountsAsNew() {
    var health = new AtomicReference<>(Health.STARTING);
    var metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    try (var admin =
        AdminServer.start(
            new ServerAddress("127.0.0.1", 0), health::get, metrics, Optional.empty())) {
      var admins = List.of(admin.address());
      assertThat(UsedChunkServers.find(admins, Optional.empty()).orElseThrow())
          .contains("starting");
      health.set(new Health(false, "unregistered", Map.of("joined", true)));
      assertThat(UsedChunkServers.find(admins, Optional.empty()).orElseThrow())
          .contains("belongs to");
      health.set(new Health(false, "unregistered", Map.of("joined", false)));
      assertThat(UsedChunkServers.find(admins, Optional.empty())).isEmpty();
    }
  }
}
