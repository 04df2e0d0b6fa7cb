package io.leasefs.cli.transfer;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.leasefs.client.LeaseFs;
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
  private static final int MAX_DIRECTORIES = 1_000;
  private static final int GROUP_AND_OTHERS = 077;

  private final LeaseFs client;
  private final boolean exact;
  private final Cache<FilePath, Boolean> haveDefaults =
      CacheBuilder.newBuilder().maximumSize(MAX_DIRECTORIES).build();

  CopiedAcls(LeaseFs client, boolean exact) {
    this.client = client;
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

  /** A directory that has yet to be created will inherit the default entries of its parent. */
  private boolean hasDefaults(FilePath directory) {
    Boolean has = haveDefaults.getIfPresent(directory);
    if (has == null) {
      has =
          client
              .find(directory.text())
              .map(found -> !found.acl().defaults().isEmpty())
              .orElseGet(() -> !directory.isRoot() && hasDefaults(directory.parent()));
      haveDefaults.put(directory, has);
    }
    return has;
  }
}
