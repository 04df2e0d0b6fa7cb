package io.leasefs.csi;

import io.leasefs.client.InternalAccess;
import io.leasefs.common.error.LeaseFsException;
import io.leasefs.csi.rpc.DriverSocket;
import io.leasefs.csi.volume.VolumeStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "controller",
    description = "Create, expand, copy and delete volumes.",
    footer =
        """

        Examples:
          leasefs csi controller --endpoint unix:///csi/csi.sock
          leasefs csi controller --endpoint /csi/csi.sock --root /kubernetes
        """)
final class ControllerCommand extends DriverCommand {
  private static final Duration COLLECTION_INTERVAL = Duration.ofHours(1);

  @Mixin private RootOption root = new RootOption();

  @Override
  void serve(Path socket) throws IOException, InterruptedException {
    VolumeStore store = new VolumeStore(client(), root.layout());
    exitOn(InternalAccess.unusable(client()));
    try (var _ = DriverSocket.controller(socket, store)) {
      announce();
      while (true) {
        try {
          long now = await(client().admin().status()).timeForExpiry(System.currentTimeMillis());
          store.collectDrafts(Instant.ofEpochMilli(now));
        } catch (LeaseFsException e) {
          LoggerFactory.getLogger(ControllerCommand.class)
              .warn("abandoned drafts were not deleted: {}", e.getMessage());
        }
        Thread.sleep(COLLECTION_INTERVAL);
      }
    }
  }
}
