package io.leasefs.master.log.ratis;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * What keeps masters without logs from beginning a new cluster.
 *
 * @param evidence why this master knows that a cluster exists
 * @param restoring whether the group is being restored, so that this master asks to be added
 * @param objection asked once all peers agree to begin a cluster; may block
 */
public record Founding(
    Optional<String> evidence, boolean restoring, Supplier<Optional<String>> objection) {
  static final Founding ALLOWED =
      new Founding(Optional.empty(), /* restoring= */ false, Optional::empty);

  Optional<String> expectedCluster() {
    return restoring ? Optional.of("the setting 'restore.master' is present") : evidence;
  }
}
