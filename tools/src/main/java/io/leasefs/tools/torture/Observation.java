package io.leasefs.tools.torture;

import com.google.common.collect.Maps;
import io.leasefs.common.model.Quota;
import java.util.List;
import java.util.Map;

/**
 * What a client saw of a directory while nothing was changing it. The keys are relative paths.
 *
 * @param contents the bytes that reads returned
 * @param statLengths the lengths according to {@code stat}
 * @param listedLengths the lengths according to listings
 * @param trash the lengths of the directory's entries in the trash
 * @param quota that of the subdirectory
 * @param snapshots the files of each snapshot, by its name
 */
record Observation(
    Map<String, Content> contents,
    Map<String, Long> statLengths,
    Map<String, Long> listedLengths,
    Map<String, Long> trash,
    Quota quota,
    List<Totals> totals,
    Map<String, Map<String, Content>> snapshots) {

  /**
   * What the master has added up for the files whose path starts with a prefix.
   *
   * @param quotaFiles without directories
   * @param openChunkBytes the capacity of the open chunks, which the quota may count in full
   */
  record Totals(
      String prefix,
      long duBytes,
      long duFiles,
      long quotaBytes,
      long quotaFiles,
      long openChunkBytes) {}

  /** Checks that reads, {@code stat} and listings agree. */
  void checkLengths() {
    Map<String, Long> read = Maps.transformValues(contents, content -> (long) content.length());
    if (!read.equals(statLengths) || !read.equals(listedLengths)) {
      throw new Violation(
          "lengths disagree: read " + read + ", stat " + statLengths + ", list " + listedLengths);
    }
  }

  /** Checks that {@code du} and the quota totals are the sums over the files. */
  void checkTotals() {
    for (Totals total : totals) {
      Map<String, Content> files = Maps.filterKeys(contents, n -> n.startsWith(total.prefix()));
      long bytes = files.values().stream().mapToLong(Content::length).sum();
      String actual = ", but there are " + files.size() + " files of " + bytes + " bytes";
      Violation.unless(
          total.duBytes() == bytes && total.duFiles() == files.size(),
          "du is wrong: " + total + actual);
      Violation.unless(
          total.quotaBytes() >= bytes
              && total.quotaBytes() <= bytes + total.openChunkBytes()
              && total.quotaFiles() == files.size(),
          "the quota totals are wrong: " + total + actual);
    }
  }
}
