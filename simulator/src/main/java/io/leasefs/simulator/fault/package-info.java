/** Decides which faults to inject, and when. */
@NullMarked
package io.leasefs.simulator.fault;

import org.jspecify.annotations.NullMarked;
