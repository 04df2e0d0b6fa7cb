/** Runs a mirror between two simulated clusters, and checks what it promises. */
@NullMarked
package io.leasefs.simulator.mirror;

import org.jspecify.annotations.NullMarked;
