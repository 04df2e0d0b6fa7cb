/** Chunkserver liveness and replica locations, from reports. Soft state of the control loop. */
@NullMarked
package io.leasefs.master.cluster;

import org.jspecify.annotations.NullMarked;
