/** The clients of a run, each with the model that checks its results. */
@NullMarked
package io.leasefs.simulator.workload;

import org.jspecify.annotations.NullMarked;
