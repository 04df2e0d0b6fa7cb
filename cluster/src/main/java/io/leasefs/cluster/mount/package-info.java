/** The command {@code leasefs mount}. */
@NullMarked
package io.leasefs.cluster.mount;

import org.jspecify.annotations.NullMarked;
