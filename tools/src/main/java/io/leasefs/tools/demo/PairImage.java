package io.leasefs.tools.demo;

import io.leasefs.tools.evidence.Checks;

/**
 * What a snapshot holds of a {@link PairWriter}'s files, and what it may hold.
 *
 * @param first the last number in the first file, or -1 if its content is invalid
 * @param second the same for the second file
 * @param acknowledgedBefore the highest number that was acknowledged before the snapshot began
 * @param startedAfter the highest number that had been sent when the snapshot was complete
 */
record PairImage(long first, long second, long acknowledgedBefore, long startedAfter) {
  void check(String name, Checks checks) {
    if (first < 0 || second < 0) {
      checks.fail(name + ": a file has lost, doubled or corrupt records");
      return;
    }
    checks.safety(
        first == second || first == second + 1,
        name + ": the files end at " + first + " and " + second + ", which is not one instant");
    checks.safety(
        second >= acknowledgedBefore,
        name + ": ends at " + second + ", but " + acknowledgedBefore + " was acknowledged earlier");
    checks.safety(
        first <= startedAfter, name + ": holds " + first + ", which was written afterwards");
  }
}
