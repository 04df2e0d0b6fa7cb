package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TrashPagingTest {
  @Test
  void listsATrashOfSeveralPagesNewestFirst() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(0)) {
      List<String> paths = new ArrayList<>();
      for (int i = 0; i < 40; i++) {
        String path = ("/" + "x".repeat(250)).repeat(16) + "/" + i;
        cluster.shell().run("mkdir", "-p", path).mustBe(0);
        cluster.shell().run("rm", "-r", "--yes", path).mustBe(0);
        paths.addFirst(path);
      }
      assertThat(cluster.shell().run("trash", "ls", "-o", "name").mustBe(0).out().lines())
          .isEqualTo(paths);
    }
  }
}
