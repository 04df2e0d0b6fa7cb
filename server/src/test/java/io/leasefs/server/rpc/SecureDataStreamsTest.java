package io.leasefs.server.rpc;

import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.certs.CertificateAuthority;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.io.TempDir;

/** Runs the stream tests over the data protocol with TLS. */
class SecureDataStreamsTest extends ChunkStreamsContract {
  private static Tls tls;

  @BeforeAll
  static void issueCertificate(@TempDir Path directory) {
    CertificateAuthority ca = CertificateAuthority.create(directory);
    tls = Tls.load(ca.issue(new Identity("cs1", Role.CHUNKSERVER)));
  }

  @AfterAll
  static void stopReloading() {
    tls.stopReloading();
  }

  @Override
  ChunkFixture createFixture() {
    return new ChunkFixture("test", true, tls, tls);
  }
}
