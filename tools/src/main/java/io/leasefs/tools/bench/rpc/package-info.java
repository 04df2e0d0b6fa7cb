/** Clients of other systems that benchmarks compare with. */
@NullMarked
package io.leasefs.tools.bench.rpc;

import org.jspecify.annotations.NullMarked;
