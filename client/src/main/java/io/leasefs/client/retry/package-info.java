/** The retry policy, which has no state and does no I/O. */
@NullMarked
package io.leasefs.client.retry;

import org.jspecify.annotations.NullMarked;
