package io.leasefs.console;

import io.leasefs.client.LeaseFs;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FilePath;
import io.leasefs.common.model.Quota;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Finds the quotas that a user may see. It asks as the master, because for a user the same question
 * about a directory without a quota checks the permissions of its whole tree.
 */
final class Quotas {
  /** A directory's quota and its use; -1 is no limit. */
  record Limit(FilePath path, long maxBytes, long usedBytes, long maxFiles, long usedFiles) {}

  private final Leader leader;

  Quotas(Leader leader) {
    this.leader = leader;
  }

  /** The directory's own quota, if it has one and the user may list it. */
  Optional<Limit> of(LeaseFs user, FilePath directory) {
    return Leader.visible(() -> Leader.await(leader.files().quota(directory)))
        .filter(use -> !use.quota().equals(Quota.NONE))
        .flatMap(use ->
            Leader.visible(() -> {
              user.checkAccess(directory.text(), FileMode.READ | FileMode.EXECUTE);
              return new Limit(
                  directory,
                  use.quota().maxBytes(),
                  use.usedBytes(),
                  use.quota().maxFiles(),
                  use.usedFiles());
            }));
  }

  /** The quotas of a directory and of those above it, innermost first. */
  List<Limit> applyingTo(LeaseFs user, FilePath directory) {
    List<Limit> limits = new ArrayList<>();
    for (FilePath at = directory; ; at = at.parent()) {
      of(user, at).ifPresent(limits::add);
      if (at.isRoot()) {
        return limits;
      }
    }
  }
}
