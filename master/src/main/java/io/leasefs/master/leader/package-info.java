/** The control loop, and the state that it builds for each term as leader. */
@NullMarked
package io.leasefs.master.leader;

import org.jspecify.annotations.NullMarked;
