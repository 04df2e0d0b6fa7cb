package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.LeaseFsConfig;
import io.leasefs.fuse.Mount;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What commands say when they get a path on a local mount in place of a path in the cluster. */
@Tag("slow")
@Timeout(180)
class MountPathsTest {
  @TempDir Path point;

  @Test
  void commandsNameThePathInTheCluster() throws Exception {
    MountTest.requireFuse();
    try (InProcessCluster cluster = InProcessCluster.start(1, "--replication", "1");
        Mount _ =
            Mount.open(
                LeaseFsConfig.of(List.of(cluster.masterAddress())),
                point,
                TestMountOptions.of("/"))) {
      Shell shell = cluster.shell();
      String x = point + "/x";
      String hint = point + " is a mount, so give the path in the cluster: /x,";
      for (String command : List.of("stat", "ls", "cat", "rm", "du", "why", "mkdir")) {
        assertThat(shell.run(command, x).mustBe(3).err()).as(command).containsOnlyOnce(hint);
      }
      assertThat(shell.run("put", "-", x).err()).containsOnlyOnce(hint);
      assertThat(shell.run("mv", x, "/y").err()).containsOnlyOnce(hint);
      assertThat(shell.run("stat", "/missing", x).err()).containsOnlyOnce(hint);
      assertThat(shell.in(point).run("stat", "x").err()).containsOnlyOnce(hint);
      assertThat(shell.run("put", x, "/").mustBe(3).err()).doesNotContain("is a mount");
    }
  }

  @Test
  void historyRestoreAndTrashAcceptAPathOnAMount() throws Exception {
    MountTest.requireFuse();
    try (InProcessCluster cluster = InProcessCluster.start(1, "--replication", "1")) {
      Shell shell = cluster.shell();
      shell.run("touch", "-p", "/home/d/e/f", "/other").mustBe(0);
      shell.run("rm", "-r", "--yes", "/home/d", "/other").mustBe(0);
      try (Mount _ =
          Mount.open(
              LeaseFsConfig.of(List.of(cluster.masterAddress())),
              point,
              TestMountOptions.of("/home"))) {
        assertThat(shell.in(point).run("trash", "ls", "-o", "name", ".").mustBe(0).outLines())
            .containsExactly("/home/d");
        assertThat(shell.run("history", point + "/d/e/f").mustBe(0).out()).contains("trash");
        assertThat(shell.in(point).run("changes", "-o", "name", ".").mustBe(0).outLines())
            .containsExactly("/home");
        shell.in(point).run("restore", "d/e", "--to", "copy").mustBe(0);
        assertThat(shell.run("restore", point + "/d/").mustBe(0).err()).contains("/home/d: ");
        shell.run("stat", "/home/copy/f", "/home/d/e/f").mustBe(0);

        try (InProcessCluster other = InProcessCluster.start(1, "--replication", "1")) {
          other.shell().run("restore", point + "/d").mustFail(2, "another cluster");
        }
      }
    }
  }
}
