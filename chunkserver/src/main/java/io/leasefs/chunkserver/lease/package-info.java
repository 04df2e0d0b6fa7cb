/**
 * The holder's side of leases (protocol, sections 1 and 2), without I/O or clock. Only the
 * session's executor changes this state; any thread may query a {@link
 * io.leasefs.chunkserver.lease.LeaseValidity}.
 */
@NullMarked
package io.leasefs.chunkserver.lease;

import org.jspecify.annotations.NullMarked;
