/** The commands for demos, benchmarks, the simulator and {@code torture}. */
@NullMarked
package io.leasefs.tools.cli;

import org.jspecify.annotations.NullMarked;
