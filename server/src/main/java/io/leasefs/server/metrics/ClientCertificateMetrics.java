package io.leasefs.server.metrics;

import io.leasefs.server.security.ClientCertificates;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import java.util.ArrayList;
import java.util.List;

/** Exports when the clients' certificates expire. */
public final class ClientCertificateMetrics {
  private final ClientCertificates certificates;
  private final MultiGauge gauge;

  public ClientCertificateMetrics(MeterRegistry registry, ClientCertificates certificates) {
    this.certificates = certificates;
    this.gauge =
        MultiGauge.builder("leasefs.tls.client.certificate.expiry.seconds")
            .description(
                "when the certificate of a client that has connected expires, in Unix time")
            .register(registry);
  }

  /** Call it before each scrape. */
  public void refresh() {
    List<MultiGauge.Row<?>> rows = new ArrayList<>();
    certificates
        .expiryMillis(System.currentTimeMillis())
        .forEach(
            (name, millis) -> rows.add(MultiGauge.Row.of(Tags.of("client", name), millis / 1000)));
    gauge.register(rows, /* overwrite= */ true);
  }
}
