/** The commands that need more than a client. Each runs on the main thread. */
@NullMarked
package io.leasefs.cluster.cli;

import org.jspecify.annotations.NullMarked;
