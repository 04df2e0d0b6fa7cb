package io.leasefs.tools.features;

import java.util.List;
import java.util.Set;

/**
 * The settings of one run of the benchmark.
 *
 * @param files the number of files in the small input
 * @param bytes the size of the small input of the jobs that use one file
 * @param scales the inputs to measure, as ascending multiples of the small one
 * @param hadoop the class path of Hadoop's client
 */
record Plan(
    Set<Interface> interfaces,
    long seed,
    int files,
    int bytes,
    List<Integer> scales,
    int threads,
    int rounds,
    String hadoop) {
  /** How many times larger the large input is than the small one. */
  static final int LARGE = 100;
}
