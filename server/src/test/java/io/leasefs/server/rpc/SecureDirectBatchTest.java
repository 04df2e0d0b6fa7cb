package io.leasefs.server.rpc;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.rpc.RemoteMaster;
import io.leasefs.common.rpc.tls.Tls;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.server.certs.CertificateAuthority;
import io.leasefs.server.security.AccessControl;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The tests of a master's direct port, with mutual TLS and access control. */
class SecureDirectBatchTest extends DirectBatchTest {
  private final AccessControl access = new AccessControl(4_096);
  private Tls masterTls;
  private Tls userTls;

  @BeforeEach
  void secure(@TempDir Path directory) {
    CertificateAuthority ca = CertificateAuthority.create(directory);
    masterTls = Tls.load(ca.issue(new Identity("master", Role.MASTER)));
    userTls = Tls.load(ca.issue(new Identity("etl", Role.USER)));
    access.setRevoked(List.of());
    servers.secure(masterTls).restrict(access);
    channels.secure(userTls);
  }

  @AfterEach
  void stopReloading() {
    masterTls.stopReloading();
    userTls.stopReloading();
  }

  @Test
  void revocationEndsTheCallsOfAnOpenConnection() throws Exception {
    RemoteMaster master = connect(100);
    CompletableFuture<?> call = hold(master);
    assertThat(heldBy).startsWith(DIRECT_THREAD);

    access.setRevoked(List.of("etl"));
    assertThat(ChunkFixture.failure(call).code()).isIn(ErrorCode.PERMISSION, ErrorCode.UNREACHABLE);
    Await.until(
        "a refusal",
        () -> ChunkFixture.failure(master.stat(FilePath.ROOT)).code() == ErrorCode.PERMISSION);
  }
}
