package io.leasefs.csi.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.model.Quota;
import java.util.Map;

/**
 * The parameters of a StorageClass. A volume that is a copy has the mode of its source instead.
 *
 * @param claim NAMESPACE/NAME, or empty unless the provisioner runs with --extra-create-metadata
 */
public record VolumeParameters(int mode, long maxFiles, String claim) {
  private static final String SIDECAR_PREFIX = "csi.storage.k8s.io/";

  public static VolumeParameters parse(Map<String, String> parameters) {
    for (String key : parameters.keySet()) {
      if (!key.equals("mode") && !key.equals("maxFiles") && !key.startsWith(SIDECAR_PREFIX)) {
        throw invalid("unknown parameter '" + key + "'", "use mode or maxFiles");
      }
    }
    String mode = parameters.getOrDefault("mode", "0777");
    if (!mode.matches("0?[0-7]{3,4}")) {
      throw invalid("mode '" + mode + "' is not valid", "use octal digits, such as 0770");
    }
    String maxFiles = parameters.get("maxFiles");
    if (maxFiles != null && !maxFiles.matches("[1-9][0-9]{0,17}")) {
      throw invalid("maxFiles '" + maxFiles + "' is not a positive number");
    }
    String namespace = parameters.getOrDefault(SIDECAR_PREFIX + "pvc/namespace", "");
    String name = parameters.get(SIDECAR_PREFIX + "pvc/name");
    return new VolumeParameters(
        Integer.parseInt(mode, 8),
        maxFiles == null ? Quota.UNLIMITED : Long.parseLong(maxFiles),
        name == null ? "" : namespace + "/" + name);
  }
}
