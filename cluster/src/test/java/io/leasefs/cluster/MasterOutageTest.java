package io.leasefs.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.client.FileWriter;
import io.leasefs.client.LeaseFs;
import io.leasefs.common.api.AdminApi.NodeStatus;
import io.leasefs.common.model.SessionId;
import io.leasefs.testkit.MiniCluster;
import io.leasefs.testkit.MiniConfig;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A real master is paused, and later killed, while many clients create files. */
@Tag("slow")
@Tag("nightly")
@Timeout(180)
class MasterOutageTest {
  private static final int WRITERS = 64;

  private final Queue<String> written = new ConcurrentLinkedQueue<>();
  private final List<Future<?>> writers = new ArrayList<>();
  private volatile boolean done;

  @Test
  void writersSeeNoErrorAndServersKeepTheirSessions(@TempDir Path directory) throws Exception {
    MiniConfig config =
        MiniConfig.in(directory, 3, List.of(), List.of()).withJvmFlags("-XX:TieredStopAtLevel=1");
    try (MiniCluster cluster = MiniCluster.start(config);
        LeaseFs fs = cluster.connect();
        ExecutorService pool = Executors.newFixedThreadPool(WRITERS)) {
      List<SessionId> sessions = sessions(fs);
      try {
        for (int i = 0; i < WRITERS; i++) {
          int writer = i;
          writers.add(pool.submit(() -> write(fs, writer)));
        }
        awaitProgress();
        cluster.master().freeze();
        Thread.sleep(5_000);
        cluster.master().thaw();
        awaitProgress();
        cluster.master().kill();
        cluster.startMaster();
        awaitProgress();
      } finally {
        done = true;
      }
      for (Future<?> writer : writers) {
        writer.get();
      }

      assertThat(sessions(fs)).isEqualTo(sessions);
      assertThat(fs.usage("/").files()).isEqualTo(written.size());
      for (String path : written) {
        try (InputStream in = fs.newInputStream(path)) {
          assertThat(in).hasContent(path);
        }
      }
    }
  }

  private void write(LeaseFs fs, int writer) {
    for (int i = 0; !done; i++) {
      String path = "/" + writer + "-" + i;
      try (FileWriter file = fs.create(path)) {
        file.write(path.getBytes(StandardCharsets.UTF_8));
        if (writer % 2 == 0) {
          file.flush(); // takes a lease; the other writers use the small-file path
        }
      }
      written.add(path);
    }
  }

  private void awaitProgress() throws InterruptedException {
    int target = written.size() + 4 * WRITERS;
    while (written.size() < target && writers.stream().noneMatch(Future::isDone)) {
      Thread.sleep(20);
    }
  }

  private static List<SessionId> sessions(LeaseFs fs) {
    return LeaseFs.join(fs.admin().nodes()).stream().map(NodeStatus::session).toList();
  }
}
