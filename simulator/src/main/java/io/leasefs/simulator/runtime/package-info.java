/** Simulated time, machines, processes and network, and the parameters that a seed draws. */
@NullMarked
package io.leasefs.simulator.runtime;

import org.jspecify.annotations.NullMarked;
