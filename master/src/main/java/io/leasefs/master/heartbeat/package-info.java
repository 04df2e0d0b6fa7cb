/** Heartbeats of chunkservers: lease renewal, grants and commands. */
@NullMarked
package io.leasefs.master.heartbeat;

import org.jspecify.annotations.NullMarked;
