package io.leasefs.mirror.tree;

import io.leasefs.common.api.DirectoryComparison;
import io.leasefs.common.api.DirectoryComparison.Side;
import io.leasefs.common.model.FileStatus;
import java.util.Optional;

/**
 * A name that differs between two snapshots, as seen from one of them.
 *
 * @param entry what has the name in this snapshot; empty if only the other has the name
 * @param sameOrigin whether the name belongs to the same file or directory in both
 */
record Change(Optional<Side> entry, boolean sameOrigin) {
  static Change of(DirectoryComparison.Pair pair) {
    return new Change(
        pair.after(), pair.before().map(Side::origin).equals(pair.after().map(Side::origin)));
  }

  /** An entry of a first copy. */
  static Change created(FileStatus status) {
    var entry = new Side(status, status.id().value(), Optional.empty(), /* sameChunks= */ false);
    return new Change(Optional.of(entry), /* sameOrigin= */ false);
  }

  /**
   * A name that the comparison has left out, but that is or contains one of the {@link Suspects}.
   */
  static Change unchanged(FileStatus now, FileStatus old) {
    var entry = new Side(now, now.id().value(), Optional.of(old), /* sameChunks= */ true);
    return new Change(Optional.of(entry), /* sameOrigin= */ true);
  }

  Change withOtherChunks() {
    return new Change(
        entry.map(
            it -> new Side(it.status(), it.origin(), it.counterpart(), /* sameChunks= */ false)),
        sameOrigin);
  }

  boolean isDirectory() {
    return entry.isPresent() && entry.get().status().isDirectory();
  }
}
