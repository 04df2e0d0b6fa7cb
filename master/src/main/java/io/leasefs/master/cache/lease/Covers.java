package io.leasefs.master.cache.lease;

import io.leasefs.common.error.ErrorCode;
import io.leasefs.common.error.Tolerated;
import io.leasefs.common.model.FilePath;
import java.util.Optional;

/**
 * Names the covers, which are shared leases that stand for many paths. A cover has a reserved path
 * in a directory. So it ends with that directory's subtree, but not when the directory gains an
 * entry. A directory whose path leaves no room for the reserved name has no covers.
 */
public final class Covers {
  private static final String FILES = FilePath.HIDDEN_PREFIX + "files";
  private static final String LINKS = FilePath.HIDDEN_PREFIX + "links";

  /**
   * What holders are told in place of any result of {@link #ofLinks}, because they may have no
   * right to know where a file's other names are.
   */
  public static final FilePath ALL_LINKS = FilePath.ROOT.child(LINKS);

  private Covers() {}

  /** Covers a directory's files that have one name, or everything below the root of a snapshot. */
  public static Optional<FilePath> ofFiles(FilePath directory) {
    return Tolerated.get(() -> directory.child(FILES), ErrorCode.INVALID_PATH);
  }

  /** Covers a directory's names of files that have several. */
  public static Optional<FilePath> ofLinks(FilePath directory) {
    return Tolerated.get(() -> directory.child(LINKS), ErrorCode.INVALID_PATH);
  }

  public static boolean isCover(FilePath path) {
    return path.text().endsWith("/" + FILES) || isOfLinks(path);
  }

  /** The path that a holder is sent when its lease on this one is revoked. */
  static FilePath shown(FilePath leased) {
    return isOfLinks(leased) ? ALL_LINKS : leased;
  }

  private static boolean isOfLinks(FilePath path) {
    return path.text().endsWith("/" + LINKS);
  }
}
