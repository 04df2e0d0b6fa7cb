package io.leasefs.master.log.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasefs.common.model.FeatureLevel;
import io.leasefs.master.MasterMain;
import io.leasefs.master.log.Operation;
import io.leasefs.master.replicated.ReplicatedState;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RestoreSettingsTest {
  @TempDir Path directory;

  @Test
  void singleMasterWithPeersRestoresAndThenIgnoresARemovedRestorer() throws Exception {
    ReplicatedState state = new ReplicatedState();
    state.apply(1, 3, new Operation.FoundCluster("c1", 0, FeatureLevel.NEWEST));
    Path backup = directory.resolve("backup");
    Backups.write(state, TermIndex.valueOf(3, 1), backup);

    assertThatThrownBy(() -> runMaster("--restore-master=3")).hasMessageContaining("not one of");
    runMaster("--restore=" + backup);
    runMaster("--restore-master=3");
    assertThat(Backups.isRestoredFrom(backup, LogDirectory.in(directory.resolve("data")))).isTrue();
  }

  private void runMaster(String flag) throws Exception {
    int port;
    try (var free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    MasterMain.within(
            List.of(
                "--id=1",
                "--data=" + directory.resolve("data"),
                "--listen=127.0.0.1:0",
                "--admin=127.0.0.1:0",
                "--peers=1=127.0.0.1:" + port,
                flag))
        .close();
  }
}
