package io.leasefs.tools.hdfs;

import static io.leasefs.tools.hdfs.Options.CHUNK_BYTES;
import static io.leasefs.tools.hdfs.Options.METADATA_HEAP;
import static io.leasefs.tools.hdfs.Options.REPLICAS;
import static io.leasefs.tools.hdfs.Options.STORAGE_HEAP;

import io.leasefs.client.LeaseFs;
import io.leasefs.client.LeaseFsConfig;
import io.leasefs.testkit.FreePorts;
import io.leasefs.tools.bench.ClientTarget;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;

/** A master and three chunkservers on loopback, started by the distribution's own launcher. */
final class LeaseFsCluster implements Closeable {
  private final Processes processes;
  private final String master = FreePorts.next().toString();
  private final LeaseFs client;

  LeaseFsCluster(Options options) throws IOException, InterruptedException {
    String launcher = options.distribution().resolve("bin/leasefs").toString();
    processes = new Processes("leasefs", options);
    String chunkSize = "--chunk-size=" + (CHUNK_BYTES >> 20) + "MiB";
    processes.start(
        "master",
        List.of(launcher, "master", "--data=master", "--listen=" + master, chunkSize),
        METADATA_HEAP);
    for (int i = 1; i <= REPLICAS; i++) {
      String name = "cs" + i;
      processes.start(
          name,
          List.of(
              launcher,
              "chunkserver",
              "--data=" + name,
              "--listen=127.0.0.1:0",
              "--name=" + name,
              "--master=" + master),
          STORAGE_HEAP);
    }
    processes.awaitReady(() -> {
      try (LeaseFs probe = connect()) {
        return LeaseFs.join(probe.admin().status()).nodesLive() == REPLICAS;
      }
    });
    client = connect();
  }

  ClientTarget target() {
    return new ClientTarget(client, this::connect, REPLICAS);
  }

  private LeaseFs connect() {
    return LeaseFs.connect(LeaseFsConfig.of(master));
  }

  @Override
  public void close() throws IOException {
    try (processes) {
      client.close();
    }
  }
}
