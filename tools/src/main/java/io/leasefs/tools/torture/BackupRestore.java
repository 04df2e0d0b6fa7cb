package io.leasefs.tools.torture;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.ClusterStatus;
import io.leasefs.common.api.MastersApi;
import io.leasefs.common.api.MastersApi.Backup;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;

/** Replaces the masters of an idle cluster with one that is restored from a new backup. */
final class BackupRestore {
  private static final Duration REPORT_LIMIT = Duration.ofSeconds(60);

  private BackupRestore() {}

  /**
   * Returns when the restored master serves and all chunkservers have reported.
   *
   * @param marker an unused path, which is created after the backup and must then be gone
   */
  static void run(MiniCluster cluster, String marker) throws IOException, InterruptedException {
    Path file = cluster.directory().resolve("backup");
    try (LeaseFs client = cluster.connect()) {
      save(client.admin().masters(), file);
      var _ = client.mkdirs(marker);
    }
    cluster.restoreMaster(file);
    try (LeaseFs client = cluster.connect()) {
      var _ = Waiting.retry(() -> LeaseFs.join(client.admin().raiseGeneration()));
      Violation.unless(
          Waiting.until(REPORT_LIMIT, () -> haveReported(client, cluster.chunkServers().size())),
          "not all chunkservers have reported to the restored master");
      Violation.unless(client.find(marker).isEmpty(), marker + " is newer than the backup");
    }
  }

  private static void save(MastersApi masters, Path file) throws IOException {
    Backup backup = LeaseFs.join(masters.createBackup());
    try (FileChannel out =
        FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
      ByteBuffer page = ByteBuffer.wrap(backup.header());
      while (page.hasRemaining()) {
        out.write(page);
        if (!page.hasRemaining()) {
          page = LeaseFs.join(masters.readBackup(backup, out.position() - Backup.HEADER_BYTES));
        }
      }
    }
  }

  private static boolean haveReported(LeaseFs client, int chunkServers) {
    ClusterStatus status = LeaseFs.join(client.admin().status());
    return status.reportsIn() && status.nodesLive() == chunkServers;
  }
}
