/** The entry point of the {@code leasefs} command, which includes the servers and all tools. */
@NullMarked
package io.leasefs.cluster;

import org.jspecify.annotations.NullMarked;
