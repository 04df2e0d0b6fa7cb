/** Checks of the histories of files and trees, for both the simulator and real servers. No I/O. */
@NullMarked
package io.leasefs.simulator.history;

import org.jspecify.annotations.NullMarked;
