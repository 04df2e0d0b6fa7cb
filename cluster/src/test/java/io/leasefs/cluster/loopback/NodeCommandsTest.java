package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class NodeCommandsTest {
  @Test
  void drainThatLeavesOneNodeNeedsForceAndWritesContinue() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(3)) {
      Shell shell = cluster.shell();
      shell.pipe(new byte[10], "put", "-", "/old").mustBe(0);
      shell.run("node", "drain", "cs1").mustBe(0);
      shell.run("node", "drain", "cs2").mustFail(9, "--force");
      String disk = cluster.folder("cs2").toString();
      shell.run("disk", "drain", "cs2", disk).mustFail(9, "--force");
      shell.run("node", "drain", "cs1").mustBe(0);

      assertThat(shell.run("node", "drain", "cs2", "--force").mustBe(0).err())
          .contains("fewer than two nodes");
      shell.pipe(new byte[10], "put", "-", "/small").mustBe(0);
      shell.pipe(new byte[5 << 20], "put", "-", "/large").mustBe(0);
      shell.pipe(new byte[10], "append", "-", "/old").mustBe(0);
    }
  }

  @Test
  void maintenanceAndOkToStopTakeNamesOrRacks() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(2);
        LeaseFs client = cluster.client()) {
      Shell shell = cluster.shell();
      try (FileWriter writer = client.create("/f")) {
        writer.write(new byte[10]);
      }
      assertThat(shell.run("node", "ok-to-stop", "cs1", "--wait").mustBe(0).err())
          .contains("fewer than two nodes");
      assertThat(shell.run("node", "ok-to-stop", "--rack", "r1").mustBe(10).out())
          .contains("cs1, cs2 cannot stop", "/f");
      shell.run("node", "maintenance", "--rack", "r1", "--for", "1h").mustBe(0);
      shell.run("node", "maintenance", "cs2", "--end").mustBe(0);
      assertThat(shell.run("node", "ls").mustBe(0).out()).containsOnlyOnce("(maintenance, ");
      var unmatched = shell.run("node", "ls", "--rack", "r9").mustBe(0);
      assertThat(unmatched.out()).isEmpty();
      assertThat(unmatched.err()).contains("no node matches");
      assertThat(shell.run("status").mustBe(0).out())
          .contains("1 in maintenance", "can lose 1 disk, 1 node or 0 racks, and 0 masters");

      shell.run("node", "maintenance", "cs1").mustFail(2, "either");
      shell.run("node", "maintenance", "cs1", "--for", "0").mustFail(2, "at least");
      shell.run("node", "maintenance", "cs1", "--for", "200h").mustFail(2, "7 days");
      shell.run("node", "ok-to-stop").mustFail(2, "no node");
      shell.run("node", "ok-to-stop", "cs9").mustFail(3, "cs9");
      shell.run("node", "ok-to-stop", "--rack", "r9").mustFail(3, "r9");
    }
  }
}
