/**
 * Benchmarks LeaseFS against HDFS. Maven only lints this package: {@code .ci/compare-hdfs} compiles
 * it against the distribution to be measured, and runs it.
 */
@NullMarked
package io.leasefs.hadoop.comparison;

import org.jspecify.annotations.NullMarked;
