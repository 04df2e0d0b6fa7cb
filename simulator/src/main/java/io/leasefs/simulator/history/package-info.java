/** Linearizability checks of file histories, for both the simulator and real servers. No I/O. */
@NullMarked
package io.leasefs.simulator.history;

import org.jspecify.annotations.NullMarked;
