package io.leasefs.cluster.loopback;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.api.DiagnosticsApi;
import io.leasefs.common.model.ServerId;
import io.leasefs.common.rpc.DiagnosticsClient;
import io.leasefs.common.rpc.Links;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class DoctorTest {
  private static final String[] DOCTOR = {"doctor", "--clock-interval", "100ms"};

  @Test
  void examinesWhateverStillRuns() throws Exception {
    try (InProcessCluster cluster = InProcessCluster.start(2);
        DiagnosticsClient client = new DiagnosticsClient(Optional.empty())) {
      Shell shell = cluster.shell();
      assertThat(shell.run(DOCTOR).mustBe(0).out())
          .contains("examined 3 of 3 servers and 7 connections", "shares a file system with cs2:");
      shell.run("doctor", "--clock-interval", "0").mustFail(2, "at least");

      DiagnosticsApi master = client.diagnostics(Links.masterAt(cluster.masterAddress()));
      ServerId cs1 = new ServerId("cs1");
      assertThatThrownBy(master.checkLinks(cs1, List.of(new ServerId("cs9")))::join)
          .hasMessageContaining("no chunkserver named cs9");
      assertThatThrownBy(master.checkLinks(cs1, Collections.nCopies(33, cs1))::join)
          .hasMessageContaining("at most 32");

      cluster.stopChunkServer("cs2");
      assertThat(shell.run(DOCTOR).mustBe(10).out())
          .contains("error: cs2: from this client", "examined 2 of 3");
      cluster.stopMaster();
      assertThat(shell.run(DOCTOR).mustBe(6).out())
          .contains("examined 0 of 1")
          .doesNotContain(" ok");
    }
  }
}
