/** The commands that start servers and issue their certificates. */
@NullMarked
package io.leasefs.cluster.cli;

import org.jspecify.annotations.NullMarked;
