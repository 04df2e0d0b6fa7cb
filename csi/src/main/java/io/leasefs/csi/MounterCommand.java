package io.leasefs.csi;

import io.leasefs.csi.mount.LinuxMounts;
import io.leasefs.csi.mount.Mounter;
import io.leasefs.csi.mount.StagedTable;
import io.leasefs.csi.rpc.DriverSocket;
import io.leasefs.csi.volume.VolumeLayout;
import io.leasefs.csi.volume.VolumeRoots;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "mounter",
    description = "Serve the mounts of one node's volumes (needs root).",
    footer =
        """

        Examples:
          leasefs csi mounter --endpoint /csi/mounter.sock --state /csi/state
          leasefs csi mounter --endpoint /csi/m.sock --state /csi/state --timeout 5m
        """)
final class MounterCommand extends DriverCommand {
  private static final Duration REMOUNT_INTERVAL = Duration.ofSeconds(5);
  private static final long HEAP_BYTES_PER_VOLUME = 4 << 20;

  @Option(
      names = "--state",
      required = true,
      paramLabel = "DIR",
      description = "Where to record the mounts, to restore them after a restart.")
  private String state = "";

  @Mixin private RootOption root = new RootOption();

  @Override
  void serve(Path socket) throws IOException, InterruptedException {
    VolumeLayout layout = root.layout();
    // Reports wrong settings now. The mounter never exits for a client: all pods would lose their
    // volumes.
    var _ = usableClient();
    VolumeRoots roots = new VolumeRoots(this::usableClient);
    Path directory = localPath(state).toFile().getCanonicalFile().toPath();
    int maxVolumes = (int) (Runtime.getRuntime().maxMemory() / HEAP_BYTES_PER_VOLUME);
    try (StagedTable table = StagedTable.open(directory);
        Mounter mounter =
            new Mounter(
                table,
                new LinuxMounts(settings().mountConfig(), directory.resolve("bind")),
                maxVolumes);
        var _ = DriverSocket.mounter(socket, mounter, layout, roots)) {
      announce();
      while (true) {
        mounter.remount();
        Thread.sleep(REMOUNT_INTERVAL);
      }
    }
  }

  /** The last flush takes as long as the link needs, and fails by itself without progress. */
  @Override
  protected Duration cleanUpLimit() {
    return ChronoUnit.FOREVER.getDuration();
  }
}
