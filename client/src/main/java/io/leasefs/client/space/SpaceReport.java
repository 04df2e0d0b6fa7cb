package io.leasefs.client.space;

import io.leasefs.common.model.FilePath;
import io.leasefs.proto.v1.SpaceShareProto;
import java.util.List;
import java.util.Optional;

/**
 * How the disks are used for one directory.
 *
 * @param directories the largest first; the row with the directory's own path has its own files
 * @param owners the largest first
 * @param disks present if an administrator asks about the root
 * @param warnings why the figures are not exact
 */
public record SpaceReport(
    FilePath path,
    SpaceShareProto total,
    List<Row> directories,
    List<Row> owners,
    Optional<Disks> disks,
    List<String> warnings) {
  /** The share of one directory or owner. */
  public record Row(String name, SpaceShareProto share) {}

  /** One part of the overhead. */
  public record Part(String name, String description, long bytes) {}

  /**
   * What the disks hold besides the content.
   *
   * @param accountedBytes the sum of the content and the overhead
   * @param measuredBytes the size of the data directories, which is measured apart from that sum
   * @param otherBytes what other programs store in the same file systems
   */
  public record Disks(
      List<Part> overhead,
      long overheadBytes,
      long accountedBytes,
      long measuredBytes,
      long otherBytes) {}
}
