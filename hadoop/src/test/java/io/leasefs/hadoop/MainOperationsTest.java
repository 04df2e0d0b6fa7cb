package io.leasefs.hadoop;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.security.Identity;
import io.leasefs.common.security.Role;
import io.leasefs.testkit.MiniCluster;
import java.io.IOException;
import org.apache.hadoop.fs.FSMainOperationsBaseTest;
import org.apache.hadoop.fs.FileSystem;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;

/** This suite expects permissions to be enforced, so it runs as a user of a secure cluster. */
@Tag("slow")
class MainOperationsTest extends FSMainOperationsBaseTest {
  private static MiniCluster cluster;
  private static FileSystem files;

  MainOperationsTest() {
    super("/main-operations");
  }

  @BeforeAll
  static void start() throws IOException {
    cluster = MiniCluster.start(SharedCluster.config(2).withSecure(true));
    try (LeaseFs admin = cluster.connect()) {
      admin.setMode("/", 0777);
    }
    files =
        FileSystem.newInstance(
            SecureMastersTest.CLUSTER,
            SecureMastersTest.configuration(
                cluster, cluster.authority().issue(new Identity("etl", Role.USER))));
  }

  @AfterAll
  static void stop() throws IOException {
    try (MiniCluster _ = cluster) {
      files.close();
    }
  }

  @Override
  protected FileSystem createFileSystem() {
    files.setWorkingDirectory(files.getHomeDirectory());
    return files;
  }
}
