/** Simulated implementations of the masters' log. */
@NullMarked
package io.leasefs.simulator.log;

import org.jspecify.annotations.NullMarked;
