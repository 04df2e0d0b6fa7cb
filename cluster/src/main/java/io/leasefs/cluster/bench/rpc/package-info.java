/** Clients of other systems that benchmarks compare with. */
@NullMarked
package io.leasefs.cluster.bench.rpc;

import org.jspecify.annotations.NullMarked;
