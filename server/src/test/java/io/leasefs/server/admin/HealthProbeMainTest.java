package io.leasefs.server.admin;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.model.ServerAddress;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.certs.CertificateAuthority;
import io.leasefs.server.security.AccessControl;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HealthProbeMainTest {
  @Test
  void probesLoopbackAlthoughTheCertificateDoesNotListIt(@TempDir Path directory) throws Exception {
    Instant now = Instant.now();
    Tls tls =
        Tls.load(
            CertificateAuthority.create(directory)
                .issue(
                    new Identity("master1", Role.MASTER),
                    List.of("m1.example"),
                    now.minusSeconds(60),
                    now.plusSeconds(3600)));
    try (AdminServer admin =
        AdminServer.start(
            new ServerAddress("127.0.0.1", 0),
            () -> Health.STARTING,
            new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
            Optional.of(new AdminServer.Security(tls, new AccessControl(16))))) {
      for (Optional<Tls> caller : List.of(Optional.of(tls), Optional.<Tls>empty())) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();

        assertThat(HealthProbeMain.probe(admin.address(), "/live", caller, out)).isTrue();
        assertThat(HealthProbeMain.probe(admin.address(), "/health", caller, out)).isFalse();
        assertThat(out.toString(StandardCharsets.UTF_8)).contains("\"live\":true", "starting");
      }
    }
  }
}
