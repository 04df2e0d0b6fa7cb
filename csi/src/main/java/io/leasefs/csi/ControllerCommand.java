package io.leasefs.csi;

import io.leasefs.csi.rpc.DriverSocket;
import io.leasefs.csi.volume.VolumeStore;
import java.io.IOException;
import java.nio.file.Path;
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
  @Mixin private RootOption root = new RootOption();

  @Override
  void serve(Path socket) throws IOException, InterruptedException {
    try (var _ = DriverSocket.controller(socket, new VolumeStore(client(), root.layout()))) {
      announce();
      Thread.sleep(Long.MAX_VALUE);
    }
  }
}
