/** Runs the production masters and chunkservers on simulated machines. */
@NullMarked
package io.leasefs.simulator.world;

import org.jspecify.annotations.NullMarked;
