/** Replica placement and balancing, as pure functions called by the control loop. */
@NullMarked
package io.leasefs.master.placement;

import org.jspecify.annotations.NullMarked;
