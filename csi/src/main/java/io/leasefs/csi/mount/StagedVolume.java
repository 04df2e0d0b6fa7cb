package io.leasefs.csi.mount;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/**
 * The mounts that a volume should have on this node. It is stored as JSON, so the names of the
 * components must not change.
 *
 * @param directory the directory of the cluster
 * @param staging the local path of its FUSE session
 * @param targets the local paths at which pods get it
 */
record StagedVolume(
    String id,
    String directory,
    String staging,
    MountFlags flags,
    Map<String, MountFlags> targets) {
  StagedVolume {
    Stream.of(id, directory, staging, flags).forEach(Objects::requireNonNull);
    targets = Map.copyOf(targets);
  }

  StagedVolume with(Path target, MountFlags targetFlags) {
    Map<String, MountFlags> changed = new HashMap<>(targets);
    changed.put(target.toString(), targetFlags);
    return withTargets(changed);
  }

  StagedVolume without(Path target) {
    Map<String, MountFlags> changed = new HashMap<>(targets);
    changed.remove(target.toString());
    return withTargets(changed);
  }

  StagedVolume withFlags(MountFlags changed) {
    return new StagedVolume(id, directory, staging, changed, targets);
  }

  private StagedVolume withTargets(Map<String, MountFlags> changed) {
    return new StagedVolume(id, directory, staging, flags, changed);
  }

  Path stagingPath() {
    return Path.of(staging);
  }

  boolean uses(Path path) {
    return stagingPath().equals(path) || targets.containsKey(path.toString());
  }
}
