/** Commands that inspect chunks, their replicas and their leases. */
@NullMarked
package io.leasefs.cli.chunk;

import org.jspecify.annotations.NullMarked;
