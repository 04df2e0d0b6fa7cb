package io.leasefs.simulator;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.model.FilePath;
import io.leasefs.simulator.runtime.SimulatedProcess;
import io.leasefs.simulator.workload.PlainClient;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class SitesTest {
  private static final FilePath FILE = new FilePath("/file");
  private static final ByteBuffer CONTENT = ByteBuffer.wrap(new byte[] {1, 2, 3});

  @Test
  void oneProcessReachesTwoIndependentClustersUntilOneIsCutOff() {
    try (TwoSiteScript script = TwoSiteScript.withThreeMasters(1)) {
      SimulatedProcess shared = script.sharedProcess();
      PlainClient atMain = script.client(script.main, shared);
      PlainClient atDr = script.client(script.dr, shared);

      script.await(atMain.put(FILE, CONTENT.duplicate()));
      assertThat(script.failureOf(atDr.stat(FILE)).code()).isEqualTo(ErrorCode.NOT_FOUND);
      script.await(atDr.put(FILE, script.await(atMain.read(FILE))));
      script.await(atDr.editAsMount(FILE, file -> file.write(3, CONTENT.duplicate())));

      script.sites.cutOff(script.main.world);
      CompletableFuture<ByteBuffer> blocked = atMain.read(FILE);
      assertThat(script.await(atDr.read(FILE)).remaining()).isEqualTo(6);
      assertThat(script.await(script.client(script.main).read(FILE))).isEqualTo(CONTENT);
      script.main.pass(Script.SECOND);
      assertThat(blocked).isNotDone();

      script.sites.reconnect(script.main.world);
      assertThat(script.await(blocked)).isEqualTo(CONTENT);
    }
  }
}
