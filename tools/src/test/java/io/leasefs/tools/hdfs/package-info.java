/**
 * Starts LeaseFS and HDFS for the workloads of {@code leasefs bench}. {@code .ci/compare-hdfs}
 * compiles and runs this package, so that the build and the distribution do not depend on HDFS.
 */
@NullMarked
package io.leasefs.tools.hdfs;

import org.jspecify.annotations.NullMarked;
