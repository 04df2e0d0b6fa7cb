package io.leasefs.csi.volume;

import static io.leasefs.common.error.LeaseFsException.invalid;

import io.leasefs.common.config.DataSize;
import io.leasefs.common.model.ChunkSpec;
import io.leasefs.common.model.Durability;
import io.leasefs.common.model.FileDefaults;
import io.leasefs.common.model.Quota;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of a StorageClass. A volume that is a copy has the mode of its source instead.
 *
 * @param claim NAMESPACE/NAME, or empty unless the provisioner runs with --extra-create-metadata
 */
public record VolumeParameters(int mode, long maxFiles, FileDefaults fileDefaults, String claim) {
  private static final String SIDECAR_PREFIX = "csi.storage.k8s.io/";

  private static final List<String> KEYS =
      List.of("mode", "maxFiles", "chunkSize", "replication", "durability");

  public static VolumeParameters parse(Map<String, String> parameters) {
    for (String key : parameters.keySet()) {
      if (!KEYS.contains(key) && !key.startsWith(SIDECAR_PREFIX)) {
        throw invalid("unknown parameter '" + key + "'", "use one of " + String.join(", ", KEYS));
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
        new FileDefaults(
                replication(parameters.get("replication")),
                chunkBytes(parameters.get("chunkSize")),
                Durability.parse(parameters.getOrDefault("durability", Durability.ON_CLOSE.text())))
            .checked(),
        name == null ? "" : namespace + "/" + name);
  }

  private static int replication(@Nullable String text) {
    if (text != null && !text.matches("[1-9][0-9]?")) {
      throw invalid("replication '" + text + "' is not a number from 1 to 16");
    }
    return text == null ? 0 : Integer.parseInt(text);
  }

  private static long chunkBytes(@Nullable String text) {
    if (text == null) {
      return 0;
    }
    long bytes;
    try {
      bytes = DataSize.parse(text).bytes();
    } catch (IllegalArgumentException notASize) {
      throw invalid("chunkSize '" + text + "' is not a size", "use 1MiB to 1GiB");
    }
    if (bytes < ChunkSpec.MIN_CAPACITY || bytes > ChunkSpec.MAX_CAPACITY) {
      throw invalid("chunkSize '" + text + "' is out of range", "use 1MiB to 1GiB");
    }
    return bytes;
  }
}
