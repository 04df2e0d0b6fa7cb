package io.leasefs.common.api;

import io.leasefs.common.model.FileStatus;
import java.util.List;
import java.util.Optional;

/**
 * One page of the names that differ between two states of a directory, in the order of names. See
 * {@link SnapshotApi#compareDirectories}.
 *
 * @param next the name after which the next page begins. It may follow even an empty page.
 */
public record DirectoryComparison(List<Pair> pairs, Optional<String> next) {
  public DirectoryComparison {
    pairs = List.copyOf(pairs);
  }

  /**
   * What one name refers to in each state. If both sides have the same origin, the file, its set of
   * names, the directory or something below it may have changed.
   */
  public record Pair(String name, Optional<Side> before, Optional<Side> after) {}

  /**
   * An entry in one of the two states.
   *
   * @param status with its full path and its extended attributes
   * @param origin the id of the file or directory of which this is a copy
   * @param counterpart the entry with the same origin in the other state, under any of its names
   *     that the caller can reach
   * @param sameChunks whether it is a file with the same chunks as its counterpart
   */
  public record Side(
      FileStatus status, long origin, Optional<FileStatus> counterpart, boolean sameChunks) {}
}
