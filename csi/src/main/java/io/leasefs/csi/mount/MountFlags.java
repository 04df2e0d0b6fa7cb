package io.leasefs.csi.mount;

import static io.leasefs.common.error.LeaseFsException.invalid;

import com.google.common.base.Splitter;
import java.util.List;
import java.util.Set;

/** The options with which a volume is mounted. */
public record MountFlags(boolean readOnly, boolean noExec, boolean writeBack, boolean skipTrash) {
  /** Includes those that describe every mount. */
  private static final Set<String> KNOWN =
      Set.of("ro", "noexec", "write-back", "skip-trash", "rw", "nosuid", "nodev", "noatime");

  /** Parses the mountOptions of a StorageClass or PersistentVolume. */
  public static MountFlags parse(List<String> options, boolean readOnly) {
    List<String> words = Splitter.on(',').omitEmptyStrings().splitToList(String.join(",", options));
    for (String word : words) {
      if (!KNOWN.contains(word)) {
        throw invalid(
            "unknown mount option '" + word + "'", "use ro, noexec, write-back or skip-trash");
      }
    }
    return new MountFlags(
        readOnly || words.contains("ro"),
        words.contains("noexec"),
        words.contains("write-back"),
        words.contains("skip-trash"));
  }

  MountFlags asReadOnly() {
    return new MountFlags(true, noExec, writeBack, skipTrash);
  }

  /** Whether one FUSE session can serve both. Only noexec is left to the bind mounts. */
  boolean sharesSessionWith(MountFlags other) {
    return readOnly == other.readOnly
        && writeBack == other.writeBack
        && skipTrash == other.skipTrash;
  }
}
