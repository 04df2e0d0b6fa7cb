package io.leasefs.client.copy;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.AclEntry;
import io.leasefs.common.model.FileMode;
import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/**
 * The permissions of a new file that must be open to no more users than the file that it replaces.
 *
 * @param creationMode the mode with which to create the file
 * @param settings the changes to make before it gets any content
 */
public record Replacement(int creationMode, List<PathChange> settings) {
  private static final int GROUP_AND_OTHERS = 0077;

  /**
   * Returns empty if the new file needs no limit.
   *
   * @param mode the creation mode that the new file would have if it replaced nothing
   * @param acl its own ACL; without one, it would inherit that of the directory
   */
  public static Optional<Replacement> of(int mode, Acl acl, FileStatus old, FileStatus directory) {
    Acl.Inherited given =
        acl.isEmpty() ? directory.acl().inherit(mode, false) : new Acl.Inherited(mode, acl);
    boolean sameGroup = old.group().equals(directory.group());
    int allowed = old.acl().narrow(old.mode());
    if (!sameGroup) {
      int everyone = allowed & (allowed >> 3) & FileMode.ALL;
      allowed = everyone << 3 | everyone;
    }
    List<AclEntry> had = sameGroup ? old.acl().accessOr(old.mode()) : Acl.entriesOf(allowed);
    if (Acl.grantsNoMore(given.acl().accessOr(given.mode()), had, FileMode.ALL)) {
      return Optional.empty();
    }
    if (sameGroup && acl.isEmpty()) {
      int limited = given.mode() & (old.mode() | ~GROUP_AND_OTHERS);
      return Optional.of(exactly(limited, old.acl().withMode(limited), directory));
    }
    int limited = given.acl().narrow(given.mode()) & (allowed | ~GROUP_AND_OTHERS);
    return Optional.of(exactly(limited, Acl.NONE, directory));
  }

  private static Replacement exactly(int mode, Acl acl, FileStatus directory) {
    return acl.isEmpty() && directory.acl().defaults().isEmpty()
        ? new Replacement(mode, List.of())
        : new Replacement(mode & ~GROUP_AND_OTHERS, List.of(PathChange.SetAcl.exactly(mode, acl)));
  }
}
