package io.leasefs.csi;

import io.leasefs.common.model.FilePath;
import io.leasefs.csi.volume.VolumeLayout;
import picocli.CommandLine.Option;

/** The directory of the volumes, on which the controller and the mounters must agree. */
final class RootOption {
  @Option(
      names = "--root",
      paramLabel = "PATH",
      description = "The directory that holds the volumes (default: /volumes).")
  private String root = "/volumes";

  VolumeLayout layout() {
    return new VolumeLayout(FilePath.parse(root));
  }
}
