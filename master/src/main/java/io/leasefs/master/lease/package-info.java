/**
 * The master's rules for granting and expiring chunk leases and for reconfiguring chunks. No I/O;
 * control loop only.
 */
@NullMarked
package io.leasefs.master.lease;

import org.jspecify.annotations.NullMarked;
