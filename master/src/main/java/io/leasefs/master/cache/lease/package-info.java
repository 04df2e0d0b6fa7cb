/**
 * The master's rules for granting and revoking cache leases and delegations. No I/O; control loop
 * only.
 */
@NullMarked
package io.leasefs.master.cache.lease;

import org.jspecify.annotations.NullMarked;
