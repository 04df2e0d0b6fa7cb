package io.leasefs.server.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.metrics.ClientCertificateMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ClientCertificatesTest {
  private static final long DAY = 86_400_000;
  private static final Identity ETL = new Identity("etl", Role.USER);

  private final AccessControl access = new AccessControl(1);
  private final ClientCertificates certificates = access.clientCertificates();

  @Test
  void theLatestDateOfAClientIsKeptUntilAWeekAfterIt() {
    certificates.record(new Identity("cs1", Role.CHUNKSERVER), 2 * DAY);
    certificates.record(ETL, 2 * DAY);
    certificates.record(ETL, DAY);
    assertThat(certificates.expiryMillis(9 * DAY)).isEqualTo(Map.of("etl", 2 * DAY));
    assertThat(certificates.expiryMillis(9 * DAY + 1)).isEmpty();
  }

  @Test
  void aFullTableKeepsTheNamesThatExpireFirst() {
    for (int i = 0; i <= ClientCertificates.MAX_NAMES; i++) {
      certificates.record(new Identity("user" + i, Role.USER), i == 7 ? 2 * DAY : DAY);
    }
    assertThat(certificates.expiryMillis(0))
        .hasSize(ClientCertificates.MAX_NAMES)
        .doesNotContainKey("user7");
  }

  @Test
  void theMetricFollowsARenewalAndEndsWithARevocation() {
    var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    var metrics = new ClientCertificateMetrics(registry, certificates);
    for (int digit : List.of(8, 9)) {
      certificates.record(ETL, digit * 1_000_000_000_000L);
      metrics.refresh();
      assertThat(registry.scrape())
          .contains(
              "leasefs_tls_client_certificate_expiry_seconds{client=\"etl\"} " + digit + ".0E9");
    }
    access.setRevoked(List.of("etl"));
    metrics.refresh();
    assertThat(registry.scrape()).doesNotContain("etl");
  }
}
