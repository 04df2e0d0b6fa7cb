package io.leasefs.cli.transfer;

import io.leasefs.common.api.PathChange;
import io.leasefs.common.model.Acl;
import io.leasefs.common.model.FilePath;
import java.util.List;

/**
 * Decides the permissions of copies in the cluster. A copy gets the ACL of its source. If the
 * source has none, the copy keeps what it has or inherits, unless it must be exact. Thread-safe;
 * blocks.
 */
final class CopiedAcls {
  private static final int GROUP_AND_OTHERS = 077;

  private final TargetDirectories directories;
  private final boolean exact;

  CopiedAcls(TargetDirectories directories, boolean exact) {
    this.directories = directories;
    this.exact = exact;
  }

  /**
   * What a new copy needs besides this mode. A directory gets its default entries only with its
   * other attributes, so that the copies in it do not inherit them.
   */
  List<PathChange> forNew(FilePath path, TreeEntry<?> source, int mode) {
    Acl acl = source.acl().withDefaults(List.of()).withMode(mode);
    return !source.isLink() && (!source.acl().isEmpty() || (exact && hasDefaults(path.parent())))
        ? List.of(PathChange.SetAcl.exactly(mode, acl))
        : List.of();
  }

  /** Returns the copy with the permissions that it should have. */
  TreeEntry<FilePath> wanted(TreeEntry<FilePath> copy, TreeEntry<?> source) {
    if (exact || !source.acl().isEmpty()) {
      return copy.withPermissions(source.mode(), source.acl());
    }
    // More bits would give users what the ACL of the copy or of its directory withholds.
    int fewer = source.mode() & (copy.mode() | ~GROUP_AND_OTHERS);
    boolean limited =
        fewer != source.mode()
            && (!copy.acl().isEmpty()
                || (!copy.isDirectory() && hasDefaults(copy.path().parent())));
    int mode = limited ? fewer : source.mode();
    return copy.withPermissions(mode, copy.acl().withMode(mode));
  }

  private boolean hasDefaults(FilePath directory) {
    return directories.of(directory).hasDefaultAcl();
  }
}
