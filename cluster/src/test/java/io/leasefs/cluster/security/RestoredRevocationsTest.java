package io.leasefs.cluster.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import io.leasefs.testkit.ServerChild;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
@Timeout(240)
class RestoredRevocationsTest {
  @Test
  void userWhoWasRevokedAfterTheBackupStaysRevoked(@TempDir Path directory) throws Exception {
    Path backup = directory.resolve("backup");
    try (MiniCluster cluster =
        MiniCluster.start(
            MiniConfig.in(directory.resolve("cluster"), 1, List.of("--replication", "1"), List.of())
                .withSecure(true)
                .withJvmFlags("-XX:TieredStopAtLevel=1"))) {
      try (LeaseFs admin = cluster.connect()) {
        save(admin.admin().masters(), backup);
        admin.admin().identities().setRevoked("eve", true).join();
      }
      ServerChild server = cluster.chunkServers().getFirst();
      await(() -> Files.exists(cluster.folder().resolve(server.name()).resolve("revoked")));
      server.kill();
      cluster.restoreMaster(backup);
      server.start(
          List.of("--master", cluster.masterAddress().toString(), "--listen", "127.0.0.1:0"));

      await(() -> isRefused(cluster));
      try (LeaseFs admin = cluster.connect()) {
        await(() -> admin.admin().raiseGeneration().handle((_, busy) -> busy == null).join());
        await(() -> !admin.admin().identities().revoked(0).join().names().isEmpty());
        assertThat(admin.admin().identities().revoked(0).join().names()).containsExactly("eve");
        assertThat(isRefused(cluster)).isTrue();

        admin.admin().identities().setRevoked("eve", false).join();
        assertThat(isRefused(cluster)).isFalse();
      }
    }
  }

  private static boolean isRefused(MiniCluster cluster) {
    try (LeaseFs eve = cluster.connect(new Identity("eve", Role.USER))) {
      var _ = eve.stat("/");
      return false;
    } catch (LeaseFsException e) {
      return e.code() == ErrorCode.PERMISSION;
    }
  }

  /** The test's timeout ends the wait. */
  private static void await(BooleanSupplier condition) throws InterruptedException {
    while (!condition.getAsBoolean()) {
      Thread.sleep(200);
    }
  }

  private static void save(MastersApi masters, Path file) throws IOException {
    Backup backup = masters.createBackup().join();
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      for (ByteBuffer page = ByteBuffer.wrap(backup.header());
          page.hasRemaining();
          page = masters.readBackup(backup, out.position() - Backup.HEADER_BYTES).join()) {
        while (page.hasRemaining()) {
          out.write(page);
        }
      }
    }
  }
}
